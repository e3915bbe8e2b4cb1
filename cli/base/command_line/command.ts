import { Command as Commander, Help, type Option } from "commander";
import process from "node:process";
import { styled, styledError } from "../terminal/style.ts";
import { wrapped } from "../terminal/wrap.ts";
import { refuseDroppedValues } from "./repeated_options.ts";

const COLUMNS_MAX = 80;

/** Letters that also stand for other options in some commands. The help shows them only with this meaning. */
const MEANINGS: Readonly<Record<string, string>> = { "-a": "--addr", "-n": "--no-clobber" };

/** Most commands have these options, so the help lists them last, in this order. */
const COMMON_OPTIONS = ["--json", "--addr", "--home", "--aname", "--help"];

/** A command whose help fits a terminal, and has colours there. */
export class Command extends Commander {
  declare readonly commands: readonly Command[];
  /** The command below this one that runs if none is named. */
  defaultName?: string;
  /** The values that the command line has given to the options so far. */
  readonly #typed = new Map<string, unknown>();

  constructor(name?: string) {
    super(name);
    const width = ({ isTTY, columns }: { isTTY?: boolean; columns?: number }) =>
      Math.min(isTTY && columns ? columns : COLUMNS_MAX, COLUMNS_MAX);
    this.configureOutput({
      getOutHelpWidth: () => width(process.stdout),
      getErrHelpWidth: () => width(process.stderr),
      // `styled` already leaves out colours where they are unwanted.
      getOutHasColors: () => true,
      getErrHasColors: () => true,
      outputError: (text, write) => write(text.replace(/^error:/, styledError("red", "error:"))),
    });
    this.configureHelp({
      minWidthToWrap: 20,
      styleTitle: (title) => styled("bold", title),
      optionTerm,
      visibleOptions,
    });
  }

  override createCommand(name?: string): Command {
    return new Command(name);
  }

  override createOption(flags: string, description?: string): Option {
    return super.createOption(flags === "--yes" ? "-y, --yes" : flags, description);
  }

  override addOption(option: Option): this {
    super.addOption(option);
    refuseDroppedValues(this, option, this.#typed);
    return this;
  }

  /** The explanation and the examples below the options. */
  details(text: string | (() => string)): this {
    return this.addHelpText("after", () => fitted(typeof text === "function" ? text() : text));
  }
}

function visibleOptions(this: Help, command: Commander): Option[] {
  const rank = ({ long = "" }: Option) => COMMON_OPTIONS.indexOf(long);
  return Help.prototype.visibleOptions.call(this, command).toSorted((a, b) => rank(a) - rank(b));
}

function optionTerm({ short = "", long, flags }: Option): string {
  return (MEANINGS[short] ?? long) === long ? flags : flags.replace(`${short}, `, "");
}

/**
 * Wraps long lines between words, and joins the next line to the same paragraph. Other line breaks stay, and so do
 * indented lines, which are examples.
 */
export function fitted(text: string, columns = COLUMNS_MAX): string {
  const lines: string[] = [];
  let paragraph = "";
  for (const line of text.split("\n")) {
    const isExample = /^\s/.test(line);
    if (paragraph !== "" && (isExample || line === "")) {
      lines.push(...wrapped(paragraph, columns));
      paragraph = "";
    }
    if (isExample || line === "") lines.push(line);
    else if (line.length > columns) paragraph += paragraph === "" ? line : ` ${line}`;
    else {
      lines.push(...wrapped(paragraph === "" ? line : `${paragraph} ${line}`, columns));
      paragraph = "";
    }
  }
  if (paragraph !== "") lines.push(...wrapped(paragraph, columns));
  return lines.map((line) => line === "Examples:" ? styled("bold", line) : line).join("\n");
}
