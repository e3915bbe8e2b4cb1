import { interruptible } from "./interrupt.ts";
import { note, print, shellWord, warn } from "./output.ts";
import { saysYes } from "./terminal/confirmed.ts";
import { progress } from "./terminal/mod.ts";
import type { FrontEnd } from "../../services/jobs/front_end.ts";

/** Lets a job print and ask as part of this command. */
export const TERMINAL: FrontEnd = {
  print,
  note,
  warn,
  progress,
  saysYes,
  interruptible,
  commandWith,
  get showsProgress() {
    return Deno.stderr.isTerminal();
  },
  get canAsk() {
    return Deno.stdin.isTerminal() && Deno.stdout.isTerminal();
  },
};

/** The command that is running, with more options. */
function commandWith(...options: string[]): string {
  const words = Deno.args.filter((word) => word !== "--no-thin");
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  return ["lux9", ...words.toSpliced(end, 0, ...options)].map(shellWord).join(" ");
}
