import {
  type Attr,
  canRead,
  canWrite,
  type Change,
  type Creation,
  type Export,
  type MaybePromise,
  NineError,
  O,
  type RequestContext,
  S,
  then,
  type User,
} from "../9p/mod.ts";
import {
  Access,
  accessAt,
  type Action,
  type Decision,
  decisionOf,
  governs,
  may,
  type Position,
} from "../policies/mod.ts";
import type { Auditor } from "./auditor.ts";
import type { Node } from "./node.ts";
import {
  checkChange,
  checkCreation,
  checkGrantedChange,
  checkLink,
  checkSticky,
  checkType,
  type Owned,
  permits,
  Want,
} from "./permission.ts";
import type { Positions } from "./positions.ts";

/** The guard's queries about files. */
export interface Files {
  getattr(node: Node, handle: undefined, call: RequestContext): MaybePromise<Attr>;
  /** The permissions that the node's ACL gives the caller, if it has one. */
  aclGrants(node: Node, attr: Attr, call: RequestContext): MaybePromise<number[] | undefined>;
  /** The directory that has the node's name. */
  holder(node: Node): Node;
  path(node: Node, name?: string): string;
  /** The node's union members, each with its own permissions. */
  members(node: Node): readonly Node[];
  /** The member and its bind sources; undefined if it can never be exported. */
  exportable(member: Node): readonly Node[] | undefined;
}

/**
 * The checks that remain after the policies have passed a request:
 *
 * - `free`: none. This is for the owner and for other nodes.
 * - `bits`: all that Unix checks.
 * - `granted`: a rule overrides the permission bits, but gives no privilege such as chown.
 */
type RemainingChecks = "free" | "bits" | "granted";

/** The hidden name of an upload or copy that is not complete yet. */
const PART_PATH = /\/\.lux9-part-[0-9a-f]{24}$/;
/** Names no version. A writer reads it to wait until history has the file that it is about to replace. */
const AWAIT_HISTORY_XATTR = "lux9.history@0";

/**
 * The only access check: policies first, then permission bits and ACLs if the policies defer to them. A check returns
 * or throws EACCES or EPERM; the node's owner passes without a getattr. For a union, the caller checks each
 * member that it uses.
 */
export class Guard {
  readonly #reported = new WeakSet<object>();

  /** `auditor` records each refusal by a written rule. */
  constructor(readonly files: Files, readonly positions: Positions, readonly auditor?: Auditor) {}

  /** Throws if the user's exports or the default policy deny the action. */
  check(node: Node, action: Action, { user }: RequestContext): void {
    if (user.exports) this.#checkExported(node, action, user);
    else this.#decide(node, action, user);
  }

  /** Throws if a written rule denies the action on the node, or on `name` in that directory. */
  checkRules(node: Node, action: Action, { user }: RequestContext, name?: string): void {
    const inLink = user.scopes && this.positions.denialInLink(user.scopes, node, name);
    if (inLink) throw this.#refusal(user, action, this.files.path(node, name), decisionOf(inLink));
    if (user.standing === "owner") return;
    const decision = this.positions.of(node, name)?.verdicts(user).decisions.get(action);
    if (decision?.effect === "deny") throw this.#refusal(user, action, this.files.path(node, name), decision);
  }

  #refusal(
    { name }: User,
    action: string,
    path: string,
    { rule, isWritten, isForPeer }: Decision,
  ): NineError {
    const error = new NineError("EACCES", `${name} may not ${action} ${path}: ${rule}`);
    if (isWritten) {
      this.auditor?.record({ user: name, action, path, effect: "deny", rule });
      this.#reported.add(error);
    }
    // Only an error with an `ownerMessage` has its text sent along with the errno.
    return isForPeer ? Object.assign(error, { ownerMessage: error.message }) : error;
  }

  /** Whether this error is a refusal that was already passed to the auditor. */
  hasReported(thrown: unknown): boolean {
    return this.#reported.has(thrown as object);
  }

  /** Applies the policies, and returns the checks that remain. `name` names a new file in the node. */
  #applyPolicies(node: Node, action: Action, call: RequestContext, name?: string): RemainingChecks {
    const { user } = call;
    if (user.standing === "owner") return "free";
    if (!user.exports) return this.#decide(node, action, user, this.positions.of(node, name), name);
    this.#checkExported(node, action, user);
    this.checkRules(node, action, call, name);
    return "free";
  }

  #decide(node: Node, action: Action, user: User, position?: Position, name?: string): RemainingChecks {
    const path = () => this.files.path(node, name);
    const decision = may(user, action, path, position);
    if (decision.effect === "deny") throw this.#refusal(user, action, path(), decision);
    return decision.effect === "permissions" ? "bits" : "granted";
  }

  /** One exported member is enough. A bind into an export needs its source to be exported too. */
  #checkExported(node: Node, action: Action, user: User): void {
    let refusal: unknown;
    for (const member of this.files.members(node)) {
      try {
        const sources = this.files.exportable(member);
        if (!sources) throw notExportable(this.files.path(node), action, user);
        for (const source of sources) this.#decide(source, action, withExportsFor(source, user));
        return;
      } catch (thrown) {
        refusal ??= thrown;
      }
    }
    throw refusal;
  }

  /** The node's mode, owner and group, and the part of its ACL that applies to the caller. */
  #rightsOf(node: Node, call: RequestContext): MaybePromise<Owned> {
    return then(this.files.getattr(node, undefined, call), (attr) =>
      then(
        this.files.aclGrants(node, attr, call),
        (aclGrants): Owned => aclGrants ? { ...attr, aclGrants } : attr,
      ));
  }

  #statAndCheckBits(node: Node, wanted: number, call: RequestContext): MaybePromise<void> {
    return then(this.#rightsOf(node, call), (attr) => this.#checkBits(node, attr, wanted, call));
  }

  #checkBits(node: Node, attr: Owned, wanted: number, { user }: RequestContext): void {
    if (permits(attr, user, wanted)) return;
    const letters = [wanted & 4 ? "r" : "", wanted & 2 ? "w" : "", wanted & 1 ? "x" : ""].join("");
    throw new NineError(
      "EACCES",
      `${user.name} needs ${letters} permission on ${this.files.path(node)}, ` +
        `which has mode 0${(attr.mode & 0o7777).toString(8)}, owner ${attr.uid} and group ${attr.gid}` +
        (attr.aclGrants ? ". Both the mode and its ACL must allow it" : ""),
    );
  }

  /** Checks a lookup in a directory, which needs its execute bit. */
  walk(dir: Node, call: RequestContext): MaybePromise<void> {
    if (this.#applyPolicies(dir, "walk", call) === "bits") {
      return this.#statAndCheckBits(dir, Want.EXEC, call);
    }
  }

  /** Checks an open. Truncating counts as writing, whatever the access mode is. */
  open(node: Node, flags: number, call: RequestContext): MaybePromise<void> {
    const writes = canWrite(flags) || (flags & O.TRUNC) !== 0;
    const read = flags & O.EXEC ? Want.EXEC : canRead(flags) ? Want.READ : 0;
    const wanted = (writes && this.#applyPolicies(node, "write", call) === "bits" ? Want.WRITE : 0) |
      ((read !== 0 || !writes) && this.#applyPolicies(node, "read", call) === "bits" ? read : 0);
    if (wanted !== 0) return this.#statAndCheckBits(node, wanted, call);
  }

  /** Checks a new name in a directory. It puts contents at that path, so rules against writing apply too. */
  #checkNewName(dir: Node, name: string, call: RequestContext): MaybePromise<void> {
    const remaining = this.#applyPolicies(dir, "create", call, name);
    this.checkRules(dir, "write", call, name);
    if (remaining === "bits") return this.#statAndCheckBits(dir, Want.WRITE | Want.EXEC, call);
  }

  /** Checks a new hard link. It needs write access, or the user could gain that through the new name. */
  link(node: Node, dir: Node, name: string, call: RequestContext): MaybePromise<void> {
    if (call.user.standing === "owner") return;
    const remaining = this.#applyPolicies(node, "write", call);
    return then(
      this.#checkNewName(dir, name, call),
      () =>
        then(this.#rightsOf(node, call), (attr) => {
          this.#checkMove("link", node, attr, this.positions.of(dir, name), call);
          if (remaining !== "free") checkLink(attr, call.user);
        }),
    );
  }

  /** Checks the creation of a file, and returns it as the user may make it. */
  create(dir: Node, name: string, creation: Creation, call: RequestContext): MaybePromise<Creation> {
    const remaining = this.#applyPolicies(dir, "create", call, name);
    checkType(call.user, creation);
    if ((creation.mode & S.IFMT) !== S.IFDIR) this.checkRules(dir, "write", call, name);
    if (remaining === "free") return creation;
    return then(this.#rightsOf(dir, call), (attr) => {
      if (remaining === "bits") this.#checkBits(dir, attr, Want.WRITE | Want.EXEC, call);
      return checkCreation(attr, call.user, creation);
    });
  }

  /** Checks a removal. */
  remove(node: Node, call: RequestContext): MaybePromise<void> {
    return then(this.#applyRemovalPolicies(node, call), (remaining) => {
      if (remaining === "bits") return this.#checkRemovalBits(node, call);
    });
  }

  /** To finish or discard one's own upload is a step of creating a file, so it needs no right to remove. */
  #applyRemovalPolicies(node: Node, call: RequestContext): MaybePromise<RemainingChecks> {
    const { user } = call;
    if (user.standing === "owner") return "free";
    const decisions = this.positions.of(node)?.verdicts(user).decisions;
    const rulesMatter = decisions?.get("remove")?.effect === "deny" ||
      decisions?.get("create")?.effect === "allow";
    if (!rulesMatter || !PART_PATH.test(this.files.path(node))) {
      return this.#applyPolicies(node, "remove", call);
    }
    return then(
      this.files.getattr(node, undefined, call),
      ({ uid }) => this.#applyPolicies(node, uid === user.name ? "create" : "remove", call),
    );
  }

  /** As in Unix, the directory's bits decide, including its sticky bit. */
  #checkRemovalBits(node: Node, call: RequestContext): MaybePromise<void> {
    const dir = this.files.holder(node);
    return then(this.#rightsOf(dir, call), (dirAttr) => {
      this.#checkBits(dir, dirAttr, Want.WRITE | Want.EXEC, call);
      if (dirAttr.mode & S.ISVTX) {
        return then(
          this.files.getattr(node, undefined, call),
          (attr) => checkSticky(dirAttr, attr, call.user),
        );
      }
    });
  }

  /** Checks a rename, which may replace another file. */
  rename(
    node: Node,
    dir: Node,
    name: string,
    replaced: Node | undefined,
    call: RequestContext,
  ): MaybePromise<void> {
    let asksBits = false;
    const left = then(this.#applyRemovalPolicies(node, call), (remaining) => {
      asksBits = remaining === "bits";
      if (asksBits) return this.#checkRemovalBits(node, call);
    });
    const removed = then(left, () => replaced && this.remove(replaced, call));
    return then(then(removed, () => this.#checkNewName(dir, name, call)), () => {
      const changesParent = asksBits && this.files.holder(node).inner !== dir.inner;
      const target = this.positions.of(dir, name);
      if (!changesParent && !target) return;
      return then(this.#rightsOf(node, call), (attr) => {
        this.#checkMove("rename", node, attr, target, call);
        // rename(2): a directory that changes its parent is written to, as its ".." changes.
        if (changesParent && (attr.mode & S.IFMT) === S.IFDIR) this.#checkBits(node, attr, Want.WRITE, call);
      });
    });
  }

  /**
   * Checks that a new path gives the user no more rights over a file or its children. Rules match paths, so a
   * rename or link could otherwise evade them.
   */
  #checkMove(
    verb: string,
    node: Node,
    attr: Owned,
    target: Position | undefined,
    { user }: RequestContext,
  ): void {
    const source = this.positions.of(node);
    if (!source || !target || source === target) return;
    const isDirectory = (attr.mode & S.IFMT) === S.IFDIR;
    const entered = target.rulesBeyond(source, user, isDirectory);
    const evaded = source.rulesBeyond(target, user, isDirectory).find(({ effect }) => effect === "deny") ??
      entered.find((rule) => rule.effect === "deny" && (governs(rule, "create") || governs(rule, "write")));
    if (evaded) throw this.#refusal(user, verb, this.files.path(node), decisionOf(evaded));
    const gained = entered.find(({ effect }) => effect === "allow");
    if (!gained || attr.uid === user.name && !isDirectory) return;
    // Landlock answers the same: mv(1) then copies, and each file is checked.
    throw new NineError(
      "EXDEV",
      `${this.files.path(node)} would come under the allow at ${gained.place}: copy it instead`,
    );
  }

  /** Checks a change of attributes, and returns it as the user may make it. */
  setattr(node: Node, change: Change, isOpenToWrite: boolean, call: RequestContext): MaybePromise<Change> {
    if (call.user.standing === "owner") return change;
    const remaining = this.#applyPolicies(node, actionOf(change), call);
    const remainingForSize = change.size === undefined ? undefined : this.#applyPolicies(node, "write", call);
    if (remaining === "free") return change;
    return then(this.#rightsOf(node, call), (attr) => {
      if (remaining === "bits") {
        return checkChange(attr, call.user, change, isOpenToWrite || remainingForSize === "granted");
      }
      if (remainingForSize === "bits" && !isOpenToWrite) this.#checkBits(node, attr, Want.WRITE, call);
      return checkGrantedChange(attr, call.user, change);
    });
  }

  /**
   * Checks a borrow, and returns the rule that decided. A borrow blocks others, so read access is not enough:
   * as for a lease of fcntl(2), the user must own the file, unless a rule allows it.
   */
  borrow(node: Node, isExclusive: boolean, call: RequestContext): MaybePromise<string> {
    const { user } = call;
    const path = this.files.path(node);
    if (user.scopes && accessAt(user.scopes, path) < Access.WRITE) {
      throw new NineError("EACCES", `${user.name} may not borrow ${path}: no scope of the token allows it`);
    }
    if (user.standing === "owner") return "owner";
    const position = this.positions.of(node);
    const decision = may(user, "borrow", () => path, position);
    if (decision.effect === "deny") throw this.#refusal(user, "borrow", path, decision);
    this.checkRules(node, "read", call);
    if (isExclusive) this.checkRules(node, "write", call);
    return then(this.files.getattr(node, undefined, call), ({ mode, uid }) => {
      const below = (mode & S.IFMT) === S.IFDIR && position?.denialBelow(user, "borrow");
      if (below) throw this.#refusal(user, "borrow", path, decisionOf(below));
      if (decision.effect === "allow" || uid === user.name) return decision.rule;
      throw new NineError(
        "EACCES",
        `${user.name} may not borrow ${path}: it belongs to ${uid}, and no policy allows borrow there`,
      );
    });
  }

  /**
   * The bits of `Want` that rules and permission bits together give a local user, for access(2). A question is
   * no refusal, so nothing is audited. Throws ENODATA for clients to whom no rule can grant anything.
   */
  access(node: Node, call: RequestContext): MaybePromise<number> {
    const { user } = call;
    if (user.standing === "owner" || user.exports) {
      throw new NineError("ENODATA", `The node does not check permission bits for ${user.name}`);
    }
    return then(this.#rightsOf(node, call), (attr) => {
      const bitFor = (action: Action, wanted: number) => {
        const { effect } = may(user, action, () => this.files.path(node), this.positions.of(node));
        return effect === "allow" || effect === "permissions" && permits(attr, user, wanted) ? wanted : 0;
      };
      const isDirectory = (attr.mode & S.IFMT) === S.IFDIR;
      const exec = isDirectory ? bitFor("walk", Want.EXEC) : attr.mode & 0o111 && bitFor("read", Want.EXEC);
      return bitFor("read", Want.READ) | bitFor(isDirectory ? "create" : "write", Want.WRITE) | exec;
    });
  }

  /** Checks access to an extended attribute. Those in `user.` follow the file's permission bits. */
  xattr(node: Node, name: string, wanted: number, call: RequestContext): MaybePromise<void> {
    if (wanted === Want.READ && name === AWAIT_HISTORY_XATTR && !call.user.exports) return;
    const remaining = this.#applyPolicies(node, wanted === Want.READ ? "read" : "setattr", call);
    if (remaining === "free") return;
    if (name !== "" && !name.startsWith("user.")) {
      if (wanted === Want.READ && (name.startsWith("security.") || name.startsWith("system."))) return;
      throw new NineError(
        // cp, sed and install set a mode by an ACL, and fall back to chmod only if ACLs are unsupported.
        name.startsWith("system.posix_acl_") ? "EOPNOTSUPP" : "EPERM",
        `The attribute ${JSON.stringify(name)}: only the owner may use attributes outside user.*`,
      );
    }
    if (name !== "" && remaining === "bits") return this.#statAndCheckBits(node, wanted, call);
  }
}

/** Truncating is writing, also with the new modification time that kernels send along. */
export function actionOf({ size, mode, flags, uid, gid, atime }: Change): Action {
  return size !== undefined && (mode ?? flags ?? uid ?? gid ?? atime) === undefined ? "write" : "setattr";
}

/** A grant opens only the node's own `/net`, and not a user's mount of that name. An export of `/` opens only the latter. */
function withExportsFor({ mount }: Node, user: User): User {
  const fits = ({ isGrant = false }: Export) => isGrant === (mount!.isExportable === "by grant");
  return !mount || user.exports!.every(fits) ? user : { ...user, exports: user.exports!.filter(fits) };
}

function notExportable(path: string, action: Action, { name }: User): NineError {
  return new NineError(
    "EACCES",
    `${name} may not ${action} ${path}: control files and imports are not exported`,
  );
}
