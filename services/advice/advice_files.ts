import { NineError, type RequestContext } from "../../9p/mod.ts";
import type { Advice } from "../../faces/client/advice/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { splitWords } from "../../lib/text/words.ts";
import { type Gauged, healthGauge } from "./health_gauge.ts";
import type { Health } from "./health.ts";
import { Mutes } from "./mutes.ts";
import { CHECKS, observe } from "./observe.ts";
import { asObserver } from "./observer_session.ts";
import { requireUnscopedOwner } from "../../node/users/mod.ts";

/** The contents and commands of `/advice`, `/advice.json`, `/advice.count` and `/health.json`. */
export interface AdviceFiles {
  health(call: RequestContext): Promise<Health>;
  advice(call: RequestContext): Promise<Advice>;
  /** The number of findings by the facts that are at hand: it opens no volume, and waits for nothing. */
  count(call: RequestContext): Promise<number>;
  /** For monitoring, which runs unasked and so must dial nobody. The caller checks the access. */
  passive(): Promise<{ health: Health; advice: Advice }>;
  text(call: RequestContext): Promise<string>;
  command(line: string, call: RequestContext): Promise<void>;
}

export function adviceFiles(node: Gauged & Parameters<typeof asObserver>[0]): AdviceFiles {
  const measure = healthGauge(node);
  const mutes = new Mutes(node.home);

  async function advice(call: RequestContext): Promise<Advice> {
    checkAccess(call);
    const muted = await mutes.read();
    return await asObserver(node, (tree) => observe(tree, muted));
  }

  return {
    advice,
    health(call) {
      if (!call.user.isObserver) checkAccess(call);
      return measure("thorough");
    },
    async passive() {
      const muted = await mutes.read();
      const health = await measure("passive");
      return { health, advice: await asObserver(node, (tree) => observe(tree, muted, health)) };
    },
    async count(call) {
      checkAccess(call);
      const muted = await mutes.read();
      const health = await measure("quick");
      return (await asObserver(node, (tree) => observe(tree, muted, health))).findings.length;
    },
    text: async (call) =>
      (await advice(call)).findings.flatMap((
        { id, severity, summary, evidence, remedy: { command, on } },
      ) => [
        `${severity} ${id}: ${summary}`,
        ...evidence.map((line) => `  ${line}`),
        `  ${on ?? ""}$ ${command}`,
      ]).map((line) => `${escapeText(line)}\n`).join(""),
    async command(line, call) {
      checkAccess(call);
      const [verb, id, ...more] = splitWords(line);
      if (verb !== "mute" && verb !== "unmute" || id === undefined || more.length > 0) {
        throw new NineError("EINVAL", `${JSON.stringify(line)}: write mute ID or unmute ID`);
      }
      await mutes.edit((muted) => verb === "mute" ? mute(muted, id) : unmute(muted, id));
    },
  };
}

function mute(muted: Set<string>, id: string): void {
  const names = CHECKS.map(({ name }) => name);
  if (!names.includes(id.split(":")[0])) {
    throw new NineError("EINVAL", `${JSON.stringify(id)} is from none of the checks ${names.join(", ")}`);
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

/** Findings quote the names of anybody's files. */
function checkAccess(call: RequestContext): void {
  requireUnscopedOwner(call, "read its advice, and not by a token with scopes");
}
