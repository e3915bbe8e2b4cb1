/** The flags that `server add` and `server set` share. */
import { InvalidArgumentError } from "commander";
import type { ServerEntry } from "../../node/config/mod.ts";
import { resolvePath } from "../../os/mod.ts";
import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { cleanPath } from "../base/tree_paths.ts";

type Lists =
  | "openTo"
  | "option"
  | "read"
  | "write"
  | "device"
  | "connect"
  | "listen"
  | "readTree"
  | "writeTree"
  | "secret";

export type SettingFlags = Partial<Record<Lists, string[]>>;

export function withGrants(command: Command): Command {
  return command
    .optionsGroup("Grants (each may be repeated):")
    .option("--read <folder>", "read a folder or file of this machine", more)
    .option("--write <folder>", "read and write it", more)
    .option("--device <file>", "use a device", more)
    .option("--connect <host:port>", "connect by TCP", more)
    .option("--listen <ip:port>", "listen by TCP", more)
    .option("--read-tree <path>", "read a path of the node's tree", more)
    .option("--write-tree <path>", "read and write it", more)
    .option("--secret <name>", "get a secret, which lux9 server secret stores", more)
    .option("--open-to <who>", "let peers or translators reach its files", moreOutsiders);
}

export function grantsOf(
  { read, write, device, connect, listen, readTree = [], writeTree = [], secret }: SettingFlags,
): NonNullable<ServerEntry["grants"]> {
  const tree = [
    ...readTree.map((path) => ({ path: cleanPath(path), write: false })),
    ...writeTree.map((path) => ({ path: cleanPath(path), write: true })),
  ];
  return {
    read: read?.map(resolvePath),
    write: write?.map(resolvePath),
    devices: device?.map(resolvePath),
    connect,
    listen,
    tree: tree.length > 0 ? tree : undefined,
    secrets: secret,
  };
}

export function keyAndValue(text: string): [string, string] {
  const [, key, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (key === undefined) throw new Exit("usage", `--option ${text}: write KEY=VALUE`);
  return [key, value];
}

export function unlessEmpty(fields: object): object | undefined {
  return Object.values(fields).some((value) => value !== undefined) ? fields : undefined;
}

/** An empty value is refused: as a path it would grant the working directory, or the whole tree. */
export function more(value: string, earlier: string[] = []): string[] {
  if (value === "") throw new InvalidArgumentError("It is empty: is a variable not set?");
  return [...earlier, value];
}

export function wholeNumber(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Write a whole number, such as 50.");
}

function moreOutsiders(value: string, earlier: string[] = []): string[] {
  if (value !== "peers" && value !== "translators") {
    throw new InvalidArgumentError("Write peers or translators.");
  }
  return [...new Set([...earlier, value])];
}
