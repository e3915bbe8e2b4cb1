import { lastArguments } from "../base/held_command/caller.ts";

/**
 * Returns a command that runs the last `count` arguments of this process byte for byte. A request is JSON, which cannot hold a name
 * that is not UTF-8, so a shell in the job makes the bytes from octal escapes.
 */
export function exactCommand(count: number): string[] {
  const words = lastArguments(count).map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
  const escaped = words.replace(/[\\\x80-\xff]/g, (byte) => `\\0${byte.charCodeAt(0).toString(8)}`);
  return ["/bin/sh", "-c", 'eval "exec $(printf %b "$1")"', "sh", escaped];
}
