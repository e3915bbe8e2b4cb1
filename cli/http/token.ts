import { InvalidArgumentError } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { NineError, reasonOf, type Scope } from "../../9p/mod.ts";
import {
  Devices,
  formatScope,
  isLive,
  parseScope,
  type Token,
  TOKEN_TEXT,
  Tokens,
} from "../../faces/access/mod.ts";
import { httpFolder, prepareHome } from "../../node/home/mod.ts";
import { loadUsers } from "../../node/users/mod.ts";
import { homeOf } from "../base/home.ts";
import { secondsOf } from "../base/command_line/option_values.ts";
import { note, print, printJson, printLines, table, visible, warn } from "../base/output.ts";
import { subcommand } from "../base/command_line/subcommands.ts";
import { saysYes } from "../base/terminal/confirmed.ts";
import { ofPresentUsers } from "./present_users.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";
import { revokeDevices } from "../../faces/client/devices/mod.ts";
import { connectToNode } from "../base/connect.ts";

interface Options {
  readonly home?: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

interface CreateOptions extends Options {
  readonly user?: string;
  readonly scope?: readonly Scope[];
  /** Seconds. */
  readonly expires?: number | "never";
  readonly name?: string;
}

const USUAL_SECONDS = 90 * 86_400;
const SCOPES_MAX = 16;

export function define(command: Command): void {
  command.details(`
A token signs in to the page, the API and WebDAV, where it is the password.

Examples:
  lux9 token create --name laptop
  lux9 token create --user alice --scope /data/photos:read --expires 30d
  lux9 token ls
  lux9 token revoke 3f9c01b2d4e6`);
  const add = (name: string, summary: string, example: string) =>
    subcommand(command, name, summary)
      .option("--home <dir>", "the node's data directory")
      .details(`\nExamples:\n  lux9 token ${name} ${example}`);
  add(
    "create",
    "make a token and print it, this once",
    "--user alice --scope /data/photos:read --expires 30d",
  )
    .option("--user <name>", "a user of this machine or of lux9.yaml (default: the node's owner)")
    .option("--scope <scope>", "only PATH:read or PATH:write; can be given several times", addScope)
    .option(
      "--expires <time>",
      "as 12h, 30d or never (default: 90d)",
      (text) => text === "never" ? text : secondsOf(text),
    )
    .option("--name <text>", "what it is for")
    .option("--json", "as JSON")
    .action(create);
  add("ls", "list tokens and browser sessions", "--json").alias("list").option("--json", "as JSON").action(
    list,
  );
  add("revoke", "end devices or tokens, and all access they gave", "3f9c01b2d4e6")
    .argument("<id...>", "an id from lux9 token ls, or the token itself")
    .option(...DRY_RUN)
    .action(revoke);
}

async function create({ expires = USUAL_SECONDS, ...options }: CreateOptions): Promise<void> {
  const home = homeOf(options.home);
  prepareHome(home);
  const { token, text } = await tokensOf(options).create({
    kind: "token",
    user: options.user === undefined ? undefined : await checkedUser(options.user, home),
    scopes: options.scope,
    name: options.name,
    expires: expires === "never" ? undefined : new Date(Date.now() + expires * 1000).toISOString(),
  });
  if (options.json) return printJson({ ...withoutHash(token), token: text });
  print(text);
  if (Deno.stdout.isTerminal()) {
    note(`It is not shown again. Expires: ${expiry(token)}. To end it: lux9 token revoke ${token.id}`);
  }
}

/** Undefined for the owner. */
async function checkedUser(name: string, home: string): Promise<string | undefined> {
  const { readConfig } = await import("../../node/config/mod.ts");
  const { owner, principals } = loadUsers(readConfig(home));
  if (name === owner.name) return undefined;
  const uid = principals.uid(name);
  if (uid === 0) {
    throw new NineError("EINVAL", "A token cannot be for root: leave out --user for one of the node's owner");
  }
  if (name === "none" || principals.user(uid) === name) return name;
  throw new NineError(
    "EINVAL",
    `There is no user ${name}: add "users: {${name}: {uid: 2001}}" to ${home}/lux9.yaml and run lux9 apply, or leave out --user`,
  );
}

async function list(options: Options): Promise<void> {
  const tokens = await ofPresentUsers(homeOf(options.home), devicesOf(options).list());
  if (options.json) return printJson(tokens.filter((token) => isLive(token, Date.now())).map(withoutHash));
  if (tokens.length === 0) return note("There are no tokens: lux9 token create makes one");
  const rows = tokens.map((token) => {
    const { id, kind, user = "(owner)", scopes, name = "" } = token;
    return [id, kind, user, scopes?.map(formatScope).join(" ") ?? "(all)", expiry(token), name].map(visible);
  });
  printLines(table([["ID", "KIND", "USER", "SCOPE", "EXPIRES", "NAME"], ...rows]));
}

async function revoke(given: readonly string[], options: Options): Promise<void> {
  const ids = given.map((id) => TOKEN_TEXT.exec(id)?.[1] ?? id);
  const devices = devicesOf(options);
  for (const id of [...ids]) {
    const token = devices.signInToken(id);
    if (token === undefined || ids.includes(token)) continue;
    if (!options.dryRun && Deno.stdin.isTerminal()) {
      if (wantsTokenRevoked(devices, id, token)) ids.push(token);
      continue;
    }
    warn(
      `${id} signed in with a token that still works, so it can sign in again. To end that too: lux9 token revoke ${token}`,
    );
  }
  if (options.dryRun) {
    return would(ids.flatMap((id) => [
      devices.tokens.get(id)
        ? `revoke the token ${id}`
        : refuse(`No token has the id ${id}: see lux9 token ls`),
      ...devices.dependents(id).map(({ kind, name }) => `end its ${kind} ${name}`),
    ]));
  }
  for (const { kind, name } of await revokeDevices(devices, ids, () => connectToNode(options))) {
    note(`Ended its ${kind} ${visible(name)}`);
  }
  for (const id of ids.filter((id) => devices.untracedLinks(id) > 0)) {
    warn(
      `${id} signed in under an older Lux9, and the links that it made then still work: see lux9 share-link ls`,
    );
  }
}

function wantsTokenRevoked(devices: Devices, browser: string, token: string): boolean {
  note(
    `${browser} signed in with the token ${token}, and can sign in again while that works. These end with the token:`,
  );
  for (const { kind, name } of devices.dependents(token)) note(`  its ${kind} ${visible(name)}`);
  return saysYes("Revoke the token too?");
}

/** Collects `--scope` for commander. */
export function addScope(text: string, before: readonly Scope[] = []): Scope[] {
  if (before.length === SCOPES_MAX) {
    throw new InvalidArgumentError(`A token has at most ${SCOPES_MAX} scopes.`);
  }
  try {
    return [...before, parseScope(text)];
  } catch (thrown) {
    throw new InvalidArgumentError(reasonOf(thrown));
  }
}

function tokensOf({ home }: Options): Tokens {
  return new Tokens(httpFolder(homeOf(home)));
}

function devicesOf({ home }: Options): Devices {
  return new Devices(httpFolder(homeOf(home)));
}

function expiry(token: Token): string {
  if (!isLive(token, Date.now())) return "ended";
  return token.expires?.replace(/:[^:]*$/, "Z") ?? "never";
}

function withoutHash({ hash: _, ...token }: Token): Omit<Token, "hash"> {
  return token;
}
