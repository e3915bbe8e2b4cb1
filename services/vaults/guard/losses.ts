/**
 * The rules of the guard for the last copy. They are pure.
 *
 * 1. A change that would cut a bounded copy off from its vault is refused, unless that vault is unusable and the current
 *    files are in another one, or all on this node.
 * 2. Taking rights from another node is never refused, since that node may be stolen. Nor is a pause, which loses nothing.
 * 3. Every other change that leaves contents without a known holder gets a warning.
 * 4. A thin copy holds the current files while its folder is there, but not their history.
 */
import {
  canSupply,
  type Held,
  type Holder,
  isLastCopy,
  isThin,
  suppliersOf,
} from "../../../lib/contents/mod.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import type { HolderChange, Loss } from "./changes.ts";

/** Who has the contents of one volume, as far as this node knows. */
export interface Holders {
  /** The volume's name on this node, or else in the mesh. */
  readonly volume: string;
  readonly self: string;
  readonly share?: { readonly name: string; readonly sharer: string; readonly require?: string };
  /** This node's copy is among them if it has one. */
  readonly copies: readonly CopyHolder[];
  readonly vaults: readonly VaultHolder[];
  /** The vault nodes of the mesh whose claims this node cannot read. */
  readonly unreadVaults: readonly string[];
}

export interface CopyHolder extends Holder {
  readonly node: string;
}

export interface VaultHolder extends Holder {
  readonly name: string;
  readonly isNode: boolean;
  /** This node's contents leave to it, or are not all back yet. */
  readonly hasEvicted: boolean;
  /** The claims of other bounded copies. */
  readonly claims: readonly { readonly id: string; readonly node: string }[];
  /** Before a removal, if it `hasEvicted` and is away or failing: where else the current files are. */
  readonly unusable?: {
    readonly successor?: string;
    readonly isAllHere?: boolean;
    readonly isInFolders?: boolean;
  };
  /** Before a drop: how this vault relates to the one that would be deleted. */
  readonly relation?: "same" | "separate" | "unknown";
}

/** The part of `Holders` that says where a copy on demand can get contents. */
interface Sources extends Pick<Holders, "volume" | "self" | "copies"> {
  readonly share?: { readonly name: string };
  readonly vaults: readonly Pick<VaultHolder, "isNode" | "holds">[];
}

/** The nodes that a change takes out of a volume's exchange. */
interface Cut {
  readonly nodes: readonly string[];
  readonly mayRefuse: boolean;
  readonly isTemporary?: boolean;
}

/** Another node's copy. One that has never said what it keeps counts as whole, which is the default. */
export function copyHolder(node: string, holds: Held = "whole"): CopyHolder {
  return { node, holds };
}

/** What a change would make unreachable of one volume. */
export function lossesOf(change: HolderChange, holders: Holders): Loss[] {
  if (change.kind === "mesh") {
    const [verb, name, ...options] = change.words;
    if (
      verb === "unsubscribe" && options.includes("drop") || verb === "contents" && options[0] === "on-demand"
    ) {
      // With if-kept, the mesh refuses unless another node promises to keep everything.
      return name === holders.share?.name && !options.includes("if-kept") ? lossesWithoutCopy(holders) : [];
    }
    const cut = cutBy(change.words, holders);
    const losses = cut ? lossesByCut(cut, holders) : [];
    const level = options.find((word) => word.startsWith("require="))?.slice("require=".length);
    if (verb === "share" && name === holders.volume && level) {
      losses.push(...lossesByRequirement(level, holders));
    }
    return losses;
  }
  if (change.volume !== holders.volume) return [];
  if (change.kind === "policy") return lossesByCut({ nodes: change.nodes, mayRefuse: false }, holders);
  if (change.kind === "remove-volume") return lossesWithoutCopy(holders);
  return holders.vaults.filter(({ name }) => name === change.vault).flatMap((vault) => {
    if (change.kind === "forget-claim") {
      return vault.claims.filter(({ id }) => id === change.id).map(({ node }) =>
        warning(
          `${vault.name} may have the only copy of the history and snapshots of ${change.volume} on ${node}`,
        )
      );
    }
    if (change.kind !== "new-key") return lossesWithoutVault(vault, change.kind === "drop-vault", holders);
    // The members of a mesh open the vault with their own keys.
    return holders.share ? [] : vault.claims.map(({ node }) =>
      warning(
        `The new key locks ${node} out of ${vault.name}, which has its evicted contents of ${change.volume}: ` +
          "run lux9 vault add there with --key and the new key",
      )
    );
  });
}

function cutBy([verb, name, ...rest]: readonly string[], holders: Holders): Cut | undefined {
  const { self, share, volume, copies, vaults, unreadVaults } = holders;
  if (share === undefined) return undefined;
  const option = (key: string) => rest.find((word) => word.startsWith(`${key}=`))?.slice(key.length + 1);
  const vaultNodes = [...vaults.filter(({ isNode }) => isNode).map(({ name }) => name), ...unreadVaults];
  const nodes = copies.map(({ node }) => node);
  switch (verb) {
    case "leave":
      return { nodes: [self], mayRefuse: true };
    case "revoke":
      return { nodes: [name], mayRefuse: false };
    case "invite":
      return {
        nodes: nodes.concat(vaultNodes).filter((node) => node === option("replaces")),
        mayRefuse: false,
      };
    case "role":
      if (vaultNodes.includes(name)) {
        return rest[0] === "vault" ? undefined : { nodes: [name], mayRefuse: true };
      }
      return ["relay", "vault"].includes(rest[0]) ? { nodes: [name], mayRefuse: name === self } : undefined;
    case "pause":
      return (name ?? share.name) === share.name
        ? { nodes: [self], mayRefuse: false, isTemporary: true }
        : undefined;
    case "unshare":
      return name === share.name ? { nodes: [...nodes, ...vaultNodes], mayRefuse: true } : undefined;
    case "unsubscribe":
      return name === share.name ? { nodes: [self], mayRefuse: true } : undefined;
    case "share": {
      const allowed = option("with")?.split(",");
      if (name !== volume || allowed === undefined) return undefined;
      const excluded = nodes.filter((node) => node !== share.sharer && !allowed.includes(node));
      return { nodes: excluded, mayRefuse: excluded.includes(self) };
    }
  }
}

function lossesByCut({ nodes, mayRefuse, isTemporary }: Cut, holders: Holders): Loss[] {
  const { volume, self, copies, vaults, unreadVaults } = holders;
  const areParted = (one: string, other: string) => nodes.includes(one) || nodes.includes(other);
  const whole = suppliersOf(copies, "current files").map(({ node }) => node);
  const here = [...copies.filter(({ node }) => node === self), ...vaults.filter(({ isNode }) => !isNode)];
  const hasAllHere = !isLastCopy(here, "history");
  const losses: Loss[] = [];
  for (const vault of vaults.filter(({ isNode }) => isNode)) {
    if (vault.hasEvicted && areParted(self, vault.name)) {
      losses.push({ text: evictedText(vault, volume), isRefused: mayRefuse });
    }
    for (const claim of vault.claims) {
      if (!copies.some(({ node }) => node === claim.node) || !areParted(claim.node, vault.name)) continue;
      losses.push({ text: claimText(vault, claim, volume), isRefused: mayRefuse && !hasAllHere });
    }
  }
  if (isTemporary) return losses;
  for (const name of unreadVaults.filter((name) => nodes.includes(name))) {
    losses.push(warning(
      `If a replica with a cache limit keeps its contents of ${volume} in ${name}, they become unreachable: lux9 vault ls on ${
        copies.map(({ node }) => node).join(" or ")
      } shows that`,
    ));
  }
  // A node without a copy loses the volume too, when all others that have it are cut off.
  const dependents = copies.filter((copy) => !canSupply(copy, "current files")).map(({ node }) => node);
  if (!copies.some(({ node }) => node === self) && !nodes.includes(self)) dependents.push(self);
  const stranded = dependents.filter((node) =>
    whole.length > 0 && whole.every((source) => areParted(node, source)) &&
    isLastCopy(
      vaults.filter(({ name, isNode }) => isNode ? !areParted(node, name) : node === self),
      "current files",
    )
  );
  if (stranded.length > 0) losses.push(strandedLoss(whole, stranded, holders));
  return losses;
}

/** Members attest only once that is required, so nobody knows beforehand who will fail. The sharer need not attest. */
function lossesByRequirement(level: string, holders: Holders): Loss[] {
  const { share, copies } = holders;
  if (share === undefined || share.require === level || share.require === "tpm") return [];
  const nodes = copies.map(({ node }) => node).filter((node) => node !== share.sharer);
  return lossesByCut({ nodes, mayRefuse: false }, holders).map(({ text }) =>
    warning(
      `If ${
        nodes.join(" or ")
      } cannot attest as ${level} (lux9 attest NODE --require ${level} shows that): ${text}`,
    )
  );
}

function lossesWithoutVault(vault: VaultHolder, drops: boolean, holders: Holders): Loss[] {
  const { volume, copies } = holders;
  const others = holders.vaults.filter((other) => other !== vault);
  const remove = `lux9 vault rm ${shellWord(volume)} ${shellWord(vault.name)}`;
  const alias = others.find(({ relation }) => relation === "same");
  if (alias) {
    return [
      refusal(
        `${vault.name} is the same store as ${alias.name}, so --drop would delete both: ${remove} forgets this address`,
      ),
    ];
  }
  if (vault.hasEvicted) return [lossOfEvicted(vault, volume)];
  if (drops && vault.claims.length > 0) {
    return vault.claims.map((claim) => refusal(claimText(vault, claim, volume)));
  }
  const unsure = others.find((other) =>
    other.hasEvicted && (!canSupply(other, "history") || other.relation === "unknown")
  );
  if (drops && unsure) {
    return [refusal(
      `${vault.name} may have the only copy of contents of ${volume}, since ${unsure.name} is away or lacks some: ` +
        `lux9 vault sync ${shellWord(volume)} completes it. Without --drop, this command deletes nothing`,
    )];
  }
  const remaining = [...others, ...copies];
  if (!isLastCopy(remaining, "history")) return [];
  if (!isLastCopy(remaining, "current files")) return [lossOfHistory(vault.name, volume, copies)];
  return [
    warning(
      `${vault.name} may have the only copy of contents of ${volume}: no node or other vault is known to have them all`,
    ),
  ];
}

/** What the other nodes lose with this node's copy. */
export function lossesWithoutCopy(holders: Sources): Loss[] {
  const { self, copies, vaults } = holders;
  const others = copies.filter(({ node }) => node !== self);
  if (others.length === 0 || others.length === copies.length) return [];
  // The other nodes cannot reach a vault that is only this node's.
  const remaining = [...others, ...vaults.filter(({ isNode }) => isNode)];
  if (!isLastCopy(remaining, "history")) return [];
  if (!isLastCopy(remaining, "current files")) return [lossOfHistory(self, holders.volume, others)];
  return [strandedLoss([self], others.map(({ node }) => node), holders)];
}

/** The warning for a `holder` without which only thin copies would be left. */
function lossOfHistory(holder: string, volume: string, remaining: readonly CopyHolder[]): Loss {
  const nodes = suppliersOf(remaining, "current files").map(({ node }) => node).join(" and ");
  return warning(
    `${holder} may have the only copy of earlier versions and deleted files of ${volume}. ` +
      `The volume is thin on ${nodes}, where files above 1 MiB are only in the synced folder`,
  );
}

function strandedLoss(
  sources: readonly string[],
  stranded: readonly string[],
  { volume, share, copies }: Sources,
): Loss {
  const areThin = stranded.every((name) => copies.some((copy) => copy.node === name && isThin(copy)));
  const remedy = areThin
    ? `The thin folder on ${
      stranded.join(" and ")
    } is not being synced, or lacks files: see lux9 status there`
    : `While they are connected, lux9 subscribe ${
      shellWord(share?.name ?? volume)
    } --contents whole there fetches them`;
  return warning(
    `${sources.join(" and ")} may have the only copy of contents of ${volume}, which become unreachable for ${
      stranded.join(" and ")
    }. ${remedy}`,
  );
}

function lossOfEvicted(vault: VaultHolder, volume: string): Loss {
  const { successor, isAllHere, isInFolders } = vault.unusable ?? {};
  const history = `${vault.name} may have the only copy of earlier versions and deleted files of ${volume}`;
  if (isAllHere) return warning(`${history}. This node has all current files`);
  if (successor) {
    return warning(`${history}. ${successor} has the current files, and takes evicted contents from now on`);
  }
  if (!isInFolders) return refusal(evictedText(vault, volume));
  return refusal(
    `Without ${vault.name}, the limit of ${volume} would have no vault to evict to. First run lux9 vault add ${
      shellWord(volume)
    } VAULT, ` +
      `which fills a new vault from the synced folder, or end the cache limit with lux9 volume cache ${
        shellWord(volume)
      } none`,
  );
}

function evictedText({ name }: VaultHolder, volume: string): string {
  const cache = `lux9 volume cache ${shellWord(volume)}`;
  return `${name} may have the only copy of contents of ${volume}, which would be unreachable. Beforehand, ${cache} none fetches them, ` +
    `and ${cache} SIZE --vault OTHER moves them to another vault`;
}

function claimText(
  { name }: VaultHolder,
  { id, node }: VaultHolder["claims"][number],
  volume: string,
): string {
  return `${name} may have the only copy of contents of ${volume} that have left ${node}, which would be unreachable: end the cache limit there first. ` +
    `If that node is gone for good: lux9 vault rm ${shellWord(volume)} ${
      shellWord(name)
    } --forget ${id} --yes`;
}

function warning(text: string): Loss {
  return { text, isRefused: false };
}

function refusal(text: string): Loss {
  return { text, isRefused: true };
}
