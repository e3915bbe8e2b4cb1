import { Option } from "commander";
import { collect } from "../base/command_line/arguments.ts";

/** `--local GLOB`, any number of times. */
export function localOption(): Option {
  return new Option("--local <glob>", "folders that stay on this node (repeatable)")
    .argParser(collect);
}
