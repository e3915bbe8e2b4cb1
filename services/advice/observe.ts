import type { Tree } from "../../9p/mod.ts";
import type { Advice, Finding } from "../../faces/client/advice/mod.ts";
import { readErrors } from "../../faces/client/control/mod.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { reasonOf } from "../../os/mod.ts";
import { certificateExpiring } from "./checks/certificate_expiring.ts";
import type { Check, Problem, Sources } from "./checks/check.ts";
import { crashLoop } from "./checks/crash_loop.ts";
import { diskFilling } from "./checks/disk_filling.ts";
import { loneVoter } from "./checks/lone_voter.ts";
import { lostQuorum } from "./checks/lost_quorum.ts";
import { metadataExpiring } from "./checks/metadata_expiring.ts";
import { nodeUnseen } from "./checks/node_unseen.ts";
import { unsetClock } from "./checks/unset_clock.ts";
import { notSynced } from "./checks/not_synced.ts";
import { oldConflicts } from "./checks/old_conflicts.ts";
import { onlyCopy } from "./checks/only_copy.ts";
import { repeatedRefusal } from "./checks/repeated_refusal.ts";
import { translatorVersions } from "./checks/translator_versions.ts";
import { unappliedEdits } from "./checks/unapplied_edits.ts";
import type { Health } from "./health.ts";
import { unseenNotes } from "./checks/unseen_notes.ts";
import { rolledBack } from "./checks/rolled_back.ts";
import { hiddenOutputs } from "./checks/hidden_outputs.ts";
import { damagedVolume } from "./checks/damaged_volume.ts";
import { unfinishedCopy } from "./checks/unfinished_copy.ts";
import { detachedFolder } from "./checks/detached_folder.ts";

/** Findings of one severity are shown in this order. */
export const CHECKS: readonly Check[] = [
  diskFilling,
  lostQuorum,
  crashLoop,
  certificateExpiring,
  notSynced,
  detachedFolder,
  unfinishedCopy,
  damagedVolume,
  onlyCopy,
  rolledBack,
  nodeUnseen,
  metadataExpiring,
  unsetClock,
  loneVoter,
  oldConflicts,
  repeatedRefusal,
  translatorVersions,
  unappliedEdits,
  unseenNotes,
  hiddenOutputs,
];

/** Runs all checks. `muted` has ids of findings and names of checks. Without `measured`, it reads `/health.json`. */
export async function observe(
  tree: Tree,
  muted: ReadonlySet<string>,
  measured?: Health,
): Promise<Advice> {
  const all: Finding[] = [];
  const unchecked: Advice["unchecked"][number][] = [];
  const health = measured ?? tree.readText("/health.json").then(JSON.parse);
  const read = Promise.all([health, readErrors(tree)]).then(([health, errors]): Sources => (
    { health, errors, nowMs: Date.now() }
  ));
  for (const check of CHECKS) {
    try {
      all.push(...check.find(await read).map((problem) => findingOf(check, problem)));
    } catch (thrown) {
      unchecked.push({ check: check.name, reason: reasonOf(thrown) });
    }
  }
  all.sort((a, b) => Number(b.severity === "urgent") - Number(a.severity === "urgent"));
  const isMuted = ({ id, check }: Finding) => muted.has(id) || muted.has(check);
  return { findings: all.filter((one) => !isMuted(one)), muted: all.filter(isMuted), unchecked };
}

function findingOf({ name, rule, sources }: Check, problem: Problem): Finding {
  const { subject, isUrgent, summary, evidence, remedy, isHarmless, explains } = problem;
  return {
    id: subject === undefined ? name : `${name}:${subject}`,
    check: name,
    severity: isUrgent ? "urgent" : "warning",
    summary,
    evidence,
    rule,
    sources,
    ...isHarmless && { isHarmless },
    ...explains?.length && { explains },
    remedy: { ...remedy, command: remedy.argv.map(shellWord).join(" ") },
  };
}
