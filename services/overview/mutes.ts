import { join } from "node:path";
import { Serial } from "../../lib/async/serial.ts";
import { splitWords } from "../../lib/text/words.ts";
import { ignoreErrno, NineError, replaceFile } from "../../os/mod.ts";
import { CHECKS } from "../advice/mod.ts";
import { LINE_CHECKS } from "./findings.ts";

const MUTED_MAX = 1000;

/** The muted findings and checks of a home: the file `advice.muted`, with one a line. */
export class Mutes {
  readonly #path: string;
  readonly #changes = new Serial();

  /** `members` gives the names of the mesh's nodes. */
  constructor(home: string, readonly members: () => readonly string[]) {
    this.#path = join(home, "advice.muted");
  }

  async read(): Promise<Set<string>> {
    const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(this.#path)) ?? "";
    return new Set(text.split("\n").filter((line) => line !== ""));
  }

  /** Runs a line that was written to `/advice`. */
  command(line: string): Promise<void> {
    const [verb, id, ...more] = splitWords(line);
    if (verb !== "mute" && verb !== "unmute" || id === undefined || more.length > 0) {
      throw new NineError("EINVAL", `${JSON.stringify(line)}: write mute ID or unmute ID`);
    }
    return this.#changes.run(async () => {
      const muted = await this.read();
      if (verb === "mute") mute(muted, id, this.members());
      else unmute(muted, id);
      if (muted.size > MUTED_MAX) {
        throw new NineError("ENOSPC", `${MUTED_MAX} findings are muted: mute a whole check instead`);
      }
      await replaceFile(this.#path, [...muted].map((id) => `${id}\n`).join(""));
    });
  }
}

function mute(muted: Set<string>, id: string, members: readonly string[]): void {
  const names = [...CHECKS.map(({ name }) => name), ...LINE_CHECKS];
  if (!names.includes(id.split(":")[0])) {
    throw new NineError("EINVAL", `${JSON.stringify(id)} is from none of the checks ${names.join(", ")}`);
  }
  // Users type this id before there is a finding to copy it from.
  const node = /^node-unseen:(.*)$/s.exec(id)?.[1];
  if (node !== undefined && !members.includes(node)) {
    const known = members.length > 0
      ? `members include ${members.slice(0, 10).join(", ")}`
      : "this node is in none";
    throw new NineError("ENOENT", `${JSON.stringify(node)} is no member of the mesh; ${known}`);
  }
  muted.add(id);
}

/** Ends each mute that hides this finding, or any finding of this check. */
function unmute(muted: Set<string>, id: string): void {
  const [check] = id.split(":");
  const hiding = [...muted].filter((one) => one === id || one === check || one.startsWith(`${id}:`));
  if (hiding.length === 0) {
    const known = [...muted].slice(0, 10).join(", ") || "nothing";
    throw new NineError("ENOENT", `${JSON.stringify(id)} is not muted; muted is ${known}`);
  }
  for (const one of hiding) muted.delete(one);
}
