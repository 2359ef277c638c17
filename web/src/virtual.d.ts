/** What `build/coasts.ts` provides. */
declare module "virtual:coasts" {
  interface Cell {
    default: { land: number[][][]; coast: number[][] };
  }
  const cells: Record<string, () => Promise<Cell>>;
  export default cells;
}

/** What `build/cities.ts` provides. */
declare module "virtual:cities" {
  const cities: [name: string, lat: number, lon: number, timeZone: string][];
  export default cities;
}
