/** Returns the URL of Keycloak's account console, for devices, two-factor and required actions. */
export function accountConsoleUrl(): string {
  return `${location.protocol}//auth.${location.host}/realms/eventonight/account`;
}
