import { type Block, isEquivocation } from "../dag/mod.ts";
import { isLie, isSignedVote } from "../finality/mod.ts";
import { type Change, type Of, payloadOf } from "./change.ts";
import { isPolicy, mkdir, POLICIES, remove, rename, setattr, write } from "./files.ts";
import { drop, expire, renewOrRelease, take } from "./leases.ts";
import type { Chain, Ledger, Refusal } from "./ledger.ts";
import { type Outcome, refuse } from "./outcome.ts";
import { adopt, DROP_RULE_SET, ruleSetInForce } from "./rule_sets.ts";
import type { Context, Origin } from "./rules.ts";
import { addOperations, convict, dismiss, enlist, nominate } from "./voters.ts";

/** More than an honest author has under way. */
const REFUSALS_MAX = 4096;
const WITHDRAWN: Refusal = { code: "ETIMEDOUT", reason: "The change was withdrawn" };
const RANKS = { removed: 0, relay: 0, reader: 1, member: 2, admin: 3 } as const;

/** The lowest role for each kind. Membership operations carry their own signatures. */
const NEEDS: Readonly<Record<Change["kind"], keyof typeof RANKS>> = {
  write: "member",
  mkdir: "member",
  setattr: "member",
  remove: "member",
  rename: "member",
  take: "member",
  renew: "member",
  release: "member",
  nominate: "admin",
  dismiss: "admin",
  expire: "reader",
  enlist: "reader",
  lie: "reader",
  equivocation: "reader",
  mark: "reader",
  withdraw: "reader",
  members: "removed",
} as const;

/** The state after the blocks that follow the last checkpoint, in their order. */
export function applyBlocks(blocks: readonly Block[], context: Context): Ledger {
  const withdrawn = new Set<string>();
  const operations: string[] = [];
  for (const block of blocks) {
    for (const change of payloadOf(block)!.changes) {
      if (change.kind === "withdraw") withdrawn.add(`${block.author} ${change.change}`);
      if (change.kind === "members") operations.push(...change.operations);
    }
  }
  // All operations come first. Otherwise a newcomer could bring its admission, and leave out its demotion.
  const first = operations.length > 0
    ? addOperations(context.last, [...new Set(operations)], context)
    : context.last;
  return blocks.reduce((ledger, block) => applyBlock(ledger, block, withdrawn, context), first);
}

function applyBlock(ledger: Ledger, block: Block, withdrawn: ReadonlySet<string>, context: Context): Ledger {
  const { author, key, number, id } = block;
  const known = ledger.get("chains", key);
  const chain: Chain = known ?? { author, sealed: 0, applied: 0, id: "", hasLied: false, refused: [] };
  if (!known) ledger = ledger.plus("counters", author, 1);
  const follows = number === chain.applied + 1 && (number === 1 || block.parents[0].id === chain.id);
  if (!follows || chain.hasLied || chain.author !== author) {
    return convict(ledger.with("chains", key, { ...chain, sealed: Math.max(chain.sealed, number) }), key);
  }

  const { seen, changes } = payloadOf(block)!;
  let fault: Refusal | undefined;
  for (const change of changes) fault ??= forbidden(ledger, change, author, context);

  const refused = chain.refused.filter((refusal) => refusal.number > seen);
  for (const change of changes) {
    if (change.kind === "members") continue;
    let refusal = withdrawn.size > 0 && withdrawn.has(`${author} ${change.id}`) ? WITHDRAWN : fault;
    if (!refusal) ({ ledger, refusal } = applyChange(ledger, change, block, context));
    if (refusal) {
      refused.push({ number, change: change.id, code: refusal.code, reason: refusal.reason.slice(0, 400) });
    }
  }
  const hasLied = ledger.get("chains", key)?.hasLied ?? false;
  const next = {
    author,
    sealed: number,
    applied: number,
    id,
    hasLied,
    refused: refused.slice(-REFUSALS_MAX),
  };
  return ledger.with("chains", key, next);
}

/**
 * Why a block with this change does not count, judged by the last checkpoint. Only a newcomer that this checkpoint does not
 * know is judged by the membership operations that the next one covers.
 */
export function forbidden(
  ledger: Ledger,
  change: Change,
  author: string,
  context: Context,
): Refusal | undefined {
  const touchesPolicies = "path" in change && isInPolicies(change.path) ||
    change.kind === "rename" && isInPolicies(change.target);
  const refusal = lacksRole(ledger, author, touchesPolicies ? "admin" : NEEDS[change.kind], context);
  if (refusal || change.kind !== "write" || !isPolicy(change.path)) return refusal;
  const reason = context.rules.policyFault(change.path, change.data, ruleSetInForce(ledger, context));
  return reason === undefined ? undefined : { code: "EINVAL", reason };
}

/** Applies a change that is not forbidden. */
export function applyChange(ledger: Ledger, change: Change, origin: Origin, context: Context): Outcome {
  const { author } = origin;
  const { era, rules: { crypto } } = context;
  switch (change.kind) {
    case "write":
      return write(ledger, change, author, context);
    case "mkdir":
      return mkdir(ledger, change, author, context);
    case "setattr":
      return setattr(ledger, change, context);
    case "remove":
      return remove(ledger, change);
    case "rename":
      return rename(ledger, change, author, context);
    case "take":
      return take(ledger, change, author, context);
    case "renew":
    case "release":
      return renewOrRelease(ledger, change, author);
    case "expire":
      return expire(ledger, change, author, context);
    case "nominate":
      return nominate(ledger, change.member, context);
    case "dismiss":
      return dismiss(ledger, change.member);
    case "enlist":
      return enlist(ledger, origin, context);
    case "members":
      return { ledger: addOperations(ledger, change.operations, context) };
    case "lie":
      return isLie(...change.votes) && change.votes.every((vote) => isSignedVote(vote, era, crypto))
        ? { ledger: convict(ledger, change.votes[0].key) }
        : refuse(ledger, "EINVAL", "These votes prove no lie");
    case "equivocation":
      return isEquivocation(...change.headers, era, crypto)
        ? { ledger: convict(ledger, change.headers[0].key) }
        : refuse(ledger, "EINVAL", "These blocks prove no equivocation");
    case "mark":
      return mark(ledger, change, author, context);
    case "withdraw":
      return { ledger };
  }
}

/** Under the first rules a mark has no effect and is never refused, whatever it carries. */
function mark(ledger: Ledger, change: Of<"mark">, author: string, context: Context): Outcome {
  if (change.adopt) return { ledger: adopt(ledger, change.adopt, author, context) };
  if (!change.drop || ruleSetInForce(ledger, context) < DROP_RULE_SET) return { ledger };
  const refusal = lacksRole(ledger, author, NEEDS.release, context);
  return refusal ? { ledger, refusal } : { ledger: drop(ledger, change.drop) };
}

function lacksRole(
  ledger: Ledger,
  author: string,
  needs: keyof typeof RANKS,
  { last }: Context,
): Refusal | undefined {
  const role = (last.get("members", author) ?? ledger.get("members", author))?.role ?? "removed";
  if (RANKS[role] >= RANKS[needs]) return undefined;
  const has = role === "removed" ? "no member" : `a ${role}`;
  return { code: "EACCES", reason: `That needs the role ${needs}, and ${ledger.nameOf(author)} is ${has}` };
}

function isInPolicies(path: string): boolean {
  return path === POLICIES || path.startsWith(`${POLICIES}/`);
}
