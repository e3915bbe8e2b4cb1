import { textOf } from "../../../../lib/text/saved_text.ts";

/** Read as UTF-8, a file from PowerShell would match nothing, and private files would be sent. */
export function decodeRules(bytes: Uint8Array): string {
  return textOf(bytes)?.text ?? new TextDecoder().decode(bytes);
}
