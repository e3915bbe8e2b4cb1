import type { Command } from "../../base/command_line/command.ts";
import { Errno, errnoOf, NineError, type Scope } from "../../../9p/mod.ts";
import {
  changedPaths,
  Journal,
  newSession,
  previewUndo,
  type Session,
  undo,
} from "../../../faces/mcp/mod.ts";
import { Exit } from "../../base/exit.ts";
import { momentText } from "../../base/text/field_text.ts";
import { checkHome, homeOf } from "../../base/home.ts";
import { addScope } from "../token.ts";
import { note, print, printJson, printJsonLine, printLines, table, visible } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { progress } from "../../base/terminal/mod.ts";
import { VERSION } from "../../version.ts";
import { subcommand } from "../../base/command_line/subcommands.ts";
import { Connection } from "./connection.ts";
import { DRY_RUN, would } from "../../base/command_line/dry_run.ts";
import { reportUnreachedFolders } from "./unreached_folders.ts";

interface Options {
  readonly home?: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
  readonly scope?: readonly Scope[];
}

const USUAL_SCOPES: readonly Scope[] = [{ path: "/data", write: true }];

export function define(command: Command): void {
  command.details(`
An agent's program starts lux9 mcp and speaks the Model Context Protocol with it. A node with --http serves the same at /mcp.

Examples:
  lux9 mcp --scope /data/notes:write --scope /data/papers:read
  lux9 mcp sessions
  lux9 mcp undo 3f9c01b2d4e6`);
  const add = (name: string, summary: string, example: string) =>
    subcommand(command, name, summary, { isDefault: name === "serve" })
      .option("--home <dir>", "the node's data directory")
      .details(`\nExamples:\n  lux9 mcp ${name} ${example}`);
  add("serve", "serve one session on standard input and output (the default)", "--scope /data:read")
    .option(
      "--scope <scope>",
      "PATH:read or PATH:write; can be given several times (default: /data:write)",
      addScope,
    )
    .action(serve);
  add("sessions", "list sessions with what they changed", "--json").alias("ls")
    .option("--json", "as JSON")
    .action(list);
  add("undo", "take back a session's changes, and name the files that others changed since", "last")
    .argument("<session>", "an id, or last for the session that made the latest change, which may be an undo")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .action(takeBack);
  add("forget", "delete a session's record and undo data; its changes stay", "3f9c01b2d4e6")
    .argument("<session>", "an id")
    .option(...DRY_RUN)
    .action((id: string, options: Options) => {
      using journal = journalOf(options);
      if (options.dryRun) return would([`delete the record of the session ${sessionOf(journal, id).id}`]);
      journal.forget(sessionOf(journal, id).id);
    });
}

async function serve({ scope: scopes = USUAL_SCOPES, ...options }: Options): Promise<void> {
  progress.end();
  const home = homeOf(options.home);
  await using connection = new Connection(home, { scopes });
  await connection.files();
  using journal = journalOf(options);
  const scopeNotice = scopes === USUAL_SCOPES ? await reportUnreachedFolders(home) : undefined;
  if (Deno.stdin.isTerminal()) {
    note("Waiting for MCP messages. An agent starts this command: see lux9 help mcp");
  }
  const { serveStdio }: typeof import("../../../faces/mcp/stdio.ts") = await import(
    import.meta.resolve("../../../faces/mcp/stdio.ts")
  );
  let session: Session | undefined;
  await serveStdio(Deno.stdin.readable, printJsonLine, {
    version: VERSION,
    scopes,
    scopeNotice,
    async agent(client) {
      session ??= started(journal, newSession({ user: connection.owner, scopes, client }));
      return { session, journal, files: await connection.files() };
    },
  });
}

/** On a full disk an agent still reads. Its session is then listed at its first change. */
function started(journal: Journal, session: Session): Session {
  try {
    return journal.start(session);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
    return session;
  }
}

function list(options: Options): void {
  using journal = journalOf(options);
  const sessions = journal.sessions().map((one) => ({
    ...one,
    changes: changedPaths(journal.changes(one.id)),
  }));
  if (options.json) return printJson(sessions);
  if (sessions.length === 0) return note("No agent has had a session yet");
  for (const { id, started, user, client, tokenId, changes } of sessions) {
    print(
      [id, momentText(started), user, tokenId ? `token ${tokenId}` : "stdio", client].map(visible).join("  "),
    );
    printLines(
      table(changes.map(({ change, path, undone }) => ["", change, visible(path), undone ? "(undone)" : ""])),
    );
  }
}

async function takeBack(id: string, options: Options): Promise<void> {
  using journal = journalOf(options);
  const session = sessionOf(journal, id);
  // With the session's own rights, a link that was put in the way cannot lead the undo elsewhere.
  await using connection = new Connection(homeOf(options.home), session);
  const { undone, kept, session: own } = await (options.dryRun ? previewUndo : undo)({
    session,
    journal,
    files: await connection.files(),
  });
  if (options.dryRun) {
    would([
      ...undone.map((path) => `undo the changes of ${path}`),
      ...kept.map(({ path, reason }) => `not undo ${path}: ${reason}`),
    ], options.json);
  } else if (options.json) printJson({ undone, kept, session: own });
  else if (undone.length + kept.length === 0) print("Nothing is left to undo");
  else {
    printLines(undone.map((path) => `undone  ${visible(path)}`));
    printLines(kept.map(({ path, reason }) => `kept    ${visible(`${path}: ${reason}`)}`));
    if (own) note(`To take this undo back: lux9 mcp undo ${own}`);
  }
  if (kept.length > 0) throw new Exit("failed", `${counted(kept.length, "path")} could not be undone`);
}

function journalOf(options: Options): Journal {
  const home = homeOf(options.home);
  checkHome(home);
  return new Journal(home);
}

function sessionOf(journal: Journal, id: string): Session {
  const session = id === "last" ? journal.lastWriter() : journal.find(id);
  if (session) return session;
  throw new NineError("ENOENT", `There is no session ${id}: lux9 mcp sessions lists them`);
}
