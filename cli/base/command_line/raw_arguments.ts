import { pathOfBytes } from "../../../9p/client_only.ts";

const CMDLINE = "/proc/self/cmdline";
/** The character that Deno substitutes for bytes that are not UTF-8. */
const REPLACED = "\ufffd";

/**
 * The arguments with names that are not UTF-8 as the tree shows them: a shell completes the bytes that the machine has.
 * `cmdline` is proc_pid_cmdline(5), which ends with the arguments.
 */
export function readArguments(
  args: readonly string[],
  cmdline = () => Deno.readFileSync(CMDLINE),
): readonly string[] {
  if (!args.some((arg) => arg.includes(REPLACED))) return args;
  const words: Uint8Array[] = [];
  const bytes = cmdline();
  for (let at = 0; at < bytes.length; at += words[words.length - 1].length + 1) {
    const end = bytes.indexOf(0, at);
    words.push(bytes.subarray(at, end < 0 ? bytes.length : end));
  }
  const raw = words.slice(-args.length);
  return args.map((arg, i) => arg.includes(REPLACED) ? pathOfBytes(raw[i]) ?? arg : arg);
}
