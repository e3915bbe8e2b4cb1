/** Runs the sessions of a page against a node with the demo, and compares what they print with what the page shows. */
import assert from "node:assert/strict";
import { skipUnless } from "../support/skip.ts";
import { checkOutput, readSessions } from "./check_output.ts";
import type { Step } from "./session.ts";

export const ROOT = new URL("../..", import.meta.url).pathname;

/** What a session cannot do without, by what its commands look like. */
export interface Need {
  readonly pattern: RegExp;
  /** What is missing here; undefined where nothing is. */
  missing(): Promise<string | undefined> | string | undefined;
}

export interface PageOptions {
  /** From the repository's folder. Several pages run in order on one node. */
  readonly page: string | readonly string[];
  /** Where the first command runs; a later one runs where the one before it was in the end. */
  readonly cwd: string;
  /** `lux9` is the first one on its PATH. */
  readonly env: Readonly<Record<string, string>>;
  readonly needs: readonly Need[];
  /** Who runs the commands; else who runs the test. Also their group. */
  readonly uid?: number;
}

/** Each session is a step of the test. */
export async function checkPage(
  t: Deno.TestContext,
  { page: pages, cwd, env, needs, uid = Deno.uid() ?? 0 }: PageOptions,
): Promise<void> {
  const user = { uid, gid: uid === Deno.uid() ? Deno.gid() ?? 0 : uid };
  await using _node = await demoNode({ cwd, env, ...user });
  const place = await Deno.makeTempFile({ prefix: "lux9-docs-cwd-" });
  await Deno.chown(place, user.uid, user.gid);
  let folder = cwd;
  const run = async (command: string): Promise<string> => {
    const shell = new Deno.Command("sh", {
      args: ["-c", `exec 2>&1\n${command}\npwd >"$LUX9_DOCS_PLACE"`],
      cwd: folder,
      env: { ...env, LUX9_DOCS_PLACE: place },
      ...user,
      stdin: "null",
    });
    const printed = new TextDecoder().decode((await shell.output()).stdout);
    folder = (await Deno.readTextFile(place)).trim();
    return printed;
  };
  for (const { page, steps } of await readSessions(pages)) {
    // Those of several machines are run by checkMeshPage.
    if (steps[0].host !== undefined) continue;
    await t.step(`${page}: the session at line ${steps[0].line}`, async ({ name }) => {
      const reason = await missingFor(steps, needs);
      if (!skipUnless(name, { isThere: () => reason === undefined, reason: reason ?? "" })) return;
      for (const step of steps) {
        const printed = await run(step.command);
        await checkOutput(page, step, printed);
      }
    });
  }
  await Deno.remove(place);
}

async function missingFor(steps: readonly Step[], needs: readonly Need[]): Promise<string | undefined> {
  for (const { pattern, missing } of needs) {
    const reason = steps.some(({ command }) => pattern.test(command)) ? await missing() : undefined;
    if (reason !== undefined) return reason;
  }
}

/** `lux9 up --demo`, until it is let go. */
async function demoNode(options: Deno.CommandOptions): Promise<AsyncDisposable> {
  const node = new Deno.Command("sh", {
    ...options,
    args: ["-c", "exec lux9 up --demo"],
    stdin: "null",
    stdout: "piped",
  }).spawn();
  let hasEnded = false;
  node.status.then(() => hasEnded = true);
  await said(node.stdout, "serves your tree");
  return {
    async [Symbol.asyncDispose]() {
      // A session may have stopped it.
      if (!hasEnded) node.kill("SIGTERM");
      assert.equal((await node.status).code, 0);
    },
  };
}

/** Waits for words on a stream, and lets the rest of it go. */
async function said(stream: ReadableStream<Uint8Array>, words: string): Promise<void> {
  let text = "";
  const reader = stream.getReader();
  while (!text.includes(words)) {
    const { value, done } = await reader.read();
    if (done) throw new Error(`The node ended before it said ${JSON.stringify(words)}: ${text}`);
    text += new TextDecoder().decode(value);
  }
  (async () => {
    while (!(await reader.read()).done);
  })();
}
