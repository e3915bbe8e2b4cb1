import type { Advice, Finding } from "../../faces/client/advice/mod.ts";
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
import { oldConflicts } from "./checks/old_conflicts.ts";
import { onlyCopy } from "./checks/only_copy.ts";
import { repeatedRefusal } from "./checks/repeated_refusal.ts";
import { translatorVersions } from "./checks/translator_versions.ts";
import { unappliedEdits } from "./checks/unapplied_edits.ts";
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

/** Runs all checks. `sources` is undefined if they could not be read. */
export function observe(sources: Sources | undefined): Pick<Advice, "findings" | "unchecked"> {
  const findings: Finding[] = [];
  const unchecked: Advice["unchecked"][number][] = [];
  for (const check of CHECKS) {
    try {
      if (!sources) throw new Error("The node cannot measure itself");
      findings.push(...check.find(sources).map((problem) => findingOf(check, problem)));
    } catch (thrown) {
      unchecked.push({ check: check.name, reason: reasonOf(thrown) });
    }
  }
  return { findings, unchecked };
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
