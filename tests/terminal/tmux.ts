/** A real terminal for tests: a shell in a tmux server of its own. */
import assert from "node:assert/strict";
import { findTool } from "../../cli/base/system_tools.ts";
import type { Ability } from "../support/skip.ts";
import { until } from "../support/slowness.ts";

export const TMUX: Ability = { reason: "tmux is not installed", isThere: () => !!findTool("tmux") };

const WAIT_MS = 30_000;

export class Terminal implements AsyncDisposable {
  private constructor(readonly socket: string) {}

  /** 80 columns and 24 rows. `before` are words in front of the tmux server, as `unshare --net`. */
  static async open(folder: string, env: Record<string, string>, before: string[] = []): Promise<Terminal> {
    const socket = `${folder}/tmux`;
    const [program, ...args] = [
      ...before,
      "tmux",
      "-S",
      socket,
      "-u",
      "-f",
      "/dev/null",
      "new-session",
      "-d",
      "-x",
      "80",
      "-y",
      "24",
      "-c",
      folder,
      "env PS1='$ ' sh",
    ];
    const command = new Deno.Command(program, { args, env: { LANG: "C.UTF-8", TMUX: "", ...env } });
    assert.ok((await command.output()).success);
    const terminal = new Terminal(socket);
    // A line that is typed earlier is echoed before the prompt, which then stands in front of the output.
    await terminal.shows(/\$$/);
    return terminal;
  }

  async tmux(...words: string[]): Promise<string> {
    const { stdout, stderr, success } = await new Deno.Command("tmux", {
      args: ["-S", this.socket, "-u", ...words],
    }).output();
    assert.ok(success, new TextDecoder().decode(stderr));
    return new TextDecoder().decode(stdout);
  }

  async type(line: string): Promise<void> {
    await this.tmux("send-keys", "-l", line, ";", "send-keys", "Enter");
  }

  /** Waits until the screen matches, and returns it. */
  async shows(pattern: RegExp, ...flags: string[]): Promise<string> {
    let screen = "";
    await until(`the screen shows ${pattern}`, async () => {
      await new Promise((done) => setTimeout(done, 150));
      return pattern.test(screen = (await this.tmux("capture-pane", "-p", ...flags)).trimEnd());
    }, WAIT_MS).catch((thrown) => assert.fail(`${thrown.message}\n${screen}`));
    if (Deno.env.has("LUX9_SHOW_SCREENS")) console.log(`${screen}\n${"=".repeat(80)}`);
    return screen;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.tmux("kill-server");
  }
}
