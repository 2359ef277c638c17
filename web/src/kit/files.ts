/** Downloads for files that need an access token and therefore cannot use a plain link. */

/** Starts a browser download of a blob under the given file name. */
export function saveFile(content: Blob, name: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  // Revoke the URL later, because some browsers read it only after `click()` returns.
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
