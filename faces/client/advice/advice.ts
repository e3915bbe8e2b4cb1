import { Errno, errnoOf, NineError, type Tree } from "../../../9p/mod.ts";
import { order } from "../control/mod.ts";
import { argvOf, type Target, withTarget } from "../../../lib/text/lux9_command.ts";
import type { Advice, Finding } from "./finding.ts";

/** The node looks anew at each call. */
export async function readAdvice(tree: Tree, signal?: AbortSignal): Promise<Advice> {
  return JSON.parse(await tree.readText("/advice.json", undefined, signal).catch(explain));
}

/** Points the commands at the node that was asked. */
export function adviceFor(advice: Advice, target: Target): Advice {
  function pointed(finding: Finding): Finding {
    const command = withTarget(finding.remedy.command, finding.remedy.on ? {} : target);
    return { ...finding, remedy: { ...finding.remedy, argv: argvOf(command), command } };
  }
  return { ...advice, findings: advice.findings.map(pointed), muted: advice.muted.map(pointed) };
}

/** `id` names a finding, or a check for all its findings. */
export async function muteFinding(tree: Tree, id: string, isMuted: boolean): Promise<void> {
  await tree.stat("/advice.json").catch(explain);
  await order(tree, [isMuted ? "mute" : "unmute", id], "/advice");
}

function explain(thrown: unknown): never {
  const errno = errnoOf(thrown);
  if (errno === Errno.EACCES) throw new NineError(errno, "Only the node's owner may read its advice");
  if (errno !== Errno.ENOENT) throw thrown;
  throw new NineError(errno, "This tree has no /advice.json: it is not a node's root");
}
