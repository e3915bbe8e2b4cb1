import { Option } from "commander";
import type { Command } from "./command.ts";

/** How much `why`, `explain` and `advise` say. */
export type Level = "brief" | "normal" | "expert";

/** Adds `--level`. `brief` and `expert` describe this command's output at those levels. */
export function withLevel(command: Command, brief: string, expert: string): Command {
  return command.addOption(
    new Option("--level <level>", `brief: ${brief}; expert: ${expert}`)
      .choices(["brief", "normal", "expert"]).default("normal"),
  );
}
