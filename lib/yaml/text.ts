/**
 * The text in a file's bytes. An editor or shell on Windows may have written UTF-16, which says so at its start. Bytes that are
 * neither that nor UTF-8 are U+FFFD, which `checkedYaml` refuses.
 */
export function yamlText(bytes: Uint8Array): string {
  const [first, second] = bytes;
  const encoding = first === 0xff && second === 0xfe
    ? "utf-16le"
    : first === 0xfe && second === 0xff
    ? "utf-16be"
    : "utf-8";
  return new TextDecoder(encoding).decode(bytes);
}
