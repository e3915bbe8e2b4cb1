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
  permits,
  Want,
} from "./permission.ts";
import type { Positions } from "./positions.ts";

/** The guard's queries about files. */
export interface Files {
  getattr(node: Node, handle: undefined, call: RequestContext): MaybePromise<Attr>;
  /** The directory that has the node's name. */
  holder(node: Node): Node;
  path(node: Node, name?: string): string;
  /** The node's union members, each with its own permissions. */
  members(node: Node): readonly Node[];
  /** The member and its bind sources; undefined if it can never be exported. */
  exportable(member: Node): readonly Node[] | undefined;
}

/**
 * The checks that remain after the policies. `free`: nothing, for the owner and for other nodes. `bits`: all
 * that Unix checks. `granted`: a rule passes over the permission bits, but gives no privilege such as chown.
 */
type Leave = "free" | "bits" | "granted";

/**
 * The only access check: policies first, then permission bits if the policies defer to them. A check returns
 * or throws EACCES or EPERM; the node's owner passes without a getattr. For a union, the caller checks each
 * member that it uses.
 */
export class Guard {
  readonly #reported = new WeakSet<object>();

  /** `auditor` records each refusal by a written rule. */
  constructor(readonly files: Files, readonly positions: Positions, readonly auditor?: Auditor) {}

  /** Throws where the exports or the defaults deny it. */
  check(node: Node, action: Action, { user }: RequestContext): void {
    if (user.exports) this.#checkExported(node, action, user);
    else this.#ask(node, action, user);
  }

  /** Throws where a written rule denies it, for the node or a name in it. */
  checkRules(node: Node, action: Action, { user }: RequestContext, name?: string): void {
    if (user.standing === "owner") return;
    const decision = this.positions.of(node, name)?.verdicts(user).decisions.get(action);
    if (decision?.effect === "deny") throw this.#refusal(user, action, this.files.path(node, name), decision);
  }

  #refusal({ name }: User, action: string, path: string, { rule, isWritten }: Decision): NineError {
    const error = new NineError("EACCES", `${name} may not ${action} ${path}: ${rule}`);
    if (isWritten) {
      this.auditor?.record({ user: name, action, path, effect: "deny", rule });
      this.#reported.add(error);
    }
    return error;
  }

  hasReported(thrown: unknown): boolean {
    return this.#reported.has(thrown as object);
  }

  /** Throws where the policies deny it. `name` names a new file in the node. */
  #leave(node: Node, action: Action, call: RequestContext, name?: string): Leave {
    const { user } = call;
    if (user.standing === "owner") return "free";
    if (!user.exports) return this.#ask(node, action, user, this.positions.of(node, name), name);
    this.#checkExported(node, action, user);
    this.checkRules(node, action, call, name);
    return "free";
  }

  #ask(node: Node, action: Action, user: User, position?: Position, name?: string): Leave {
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
        const places = this.files.exportable(member);
        if (!places) throw notExportable(this.files.path(node), action, user);
        for (const place of places) this.#ask(place, action, withExportsFor(place, user));
        return;
      } catch (thrown) {
        refusal ??= thrown;
      }
    }
    throw refusal;
  }

  #bits(node: Node, wanted: number, call: RequestContext): MaybePromise<void> {
    return then(this.files.getattr(node, undefined, call), (attr) => this.#check(node, attr, wanted, call));
  }

  #check(node: Node, attr: Attr, wanted: number, { user }: RequestContext): void {
    if (permits(attr, user, wanted)) return;
    const letters = [wanted & 4 ? "r" : "", wanted & 2 ? "w" : "", wanted & 1 ? "x" : ""].join("");
    throw new NineError(
      "EACCES",
      `${user.name} needs ${letters} permission on ${this.files.path(node)}, ` +
        `which has mode 0${(attr.mode & 0o7777).toString(8)}, owner ${attr.uid} and group ${attr.gid}`,
    );
  }

  walk(dir: Node, call: RequestContext): MaybePromise<void> {
    if (this.#leave(dir, "walk", call) === "bits") return this.#bits(dir, Want.EXEC, call);
  }

  open(node: Node, flags: number, call: RequestContext): MaybePromise<void> {
    const writes = canWrite(flags) || (flags & O.TRUNC) !== 0;
    const read = flags & O.EXEC ? Want.EXEC : canRead(flags) ? Want.READ : 0;
    const wanted = (writes && this.#leave(node, "write", call) === "bits" ? Want.WRITE : 0) |
      ((read !== 0 || !writes) && this.#leave(node, "read", call) === "bits" ? read : 0);
    if (wanted !== 0) return this.#bits(node, wanted, call);
  }

  /** Giving a file a name in a directory. That puts contents at the path, so a rule against writing there holds too. */
  #add(dir: Node, name: string, call: RequestContext): MaybePromise<void> {
    const leave = this.#leave(dir, "create", call, name);
    this.checkRules(dir, "write", call, name);
    if (leave === "bits") return this.#bits(dir, Want.WRITE | Want.EXEC, call);
  }

  /** Checks a new hard link. It needs write access, or the user could gain that through the new name. */
  link(node: Node, dir: Node, name: string, call: RequestContext): MaybePromise<void> {
    if (call.user.standing === "owner") return;
    const leave = this.#leave(node, "write", call);
    return then(this.#add(dir, name, call), () =>
      then(this.files.getattr(node, undefined, call), (attr) => {
        this.#checkMove("link", node, attr, this.positions.of(dir, name), call);
        if (leave !== "free") checkLink(attr, call.user);
      }));
  }

  /** Checks the creation of a file, and returns it as the user may make it. */
  create(dir: Node, name: string, what: Creation, call: RequestContext): MaybePromise<Creation> {
    const leave = this.#leave(dir, "create", call, name);
    checkType(call.user, what);
    if ((what.mode & S.IFMT) !== S.IFDIR) this.checkRules(dir, "write", call, name);
    if (leave === "free") return what;
    return then(this.files.getattr(dir, undefined, call), (attr) => {
      if (leave === "bits") this.#check(dir, attr, Want.WRITE | Want.EXEC, call);
      return checkCreation(attr, call.user, what);
    });
  }

  remove(node: Node, call: RequestContext): MaybePromise<void> {
    if (this.#leave(node, "remove", call) !== "bits") return;
    const dir = this.files.holder(node);
    return then(this.files.getattr(dir, undefined, call), (above) => {
      this.#check(dir, above, Want.WRITE | Want.EXEC, call);
      if (above.mode & S.ISVTX) {
        return then(this.files.getattr(node, undefined, call), (attr) => checkSticky(above, attr, call.user));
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
    const asksBits = this.#leave(node, "remove", call) === "bits";
    const removed = then(this.remove(node, call), () => replaced && this.remove(replaced, call));
    return then(then(removed, () => this.#add(dir, name, call)), () => {
      const changesParent = asksBits && this.files.holder(node).inner !== dir.inner;
      const target = this.positions.of(dir, name);
      if (!changesParent && !target) return;
      return then(this.files.getattr(node, undefined, call), (attr) => {
        this.#checkMove("rename", node, attr, target, call);
        // rename(2): a directory that changes its parent is written to, as its ".." changes.
        if (changesParent && (attr.mode & S.IFMT) === S.IFDIR) this.#check(node, attr, Want.WRITE, call);
      });
    });
  }

  /** Rules go by paths, so a new path must give the user no more rights over a file, or over what is in it. */
  #checkMove(
    verb: string,
    node: Node,
    attr: Attr,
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
    const leave = this.#leave(node, actionOf(change), call);
    const cutting = change.size === undefined ? undefined : this.#leave(node, "write", call);
    if (leave === "free") return change;
    return then(this.files.getattr(node, undefined, call), (attr) => {
      if (leave === "bits") {
        return checkChange(attr, call.user, change, isOpenToWrite || cutting === "granted");
      }
      if (cutting === "bits" && !isOpenToWrite) this.#check(node, attr, Want.WRITE, call);
      return checkGrantedChange(attr, call.user, change);
    });
  }

  /**
   * A borrow stops others, so reading is not enough: as for a lease of fcntl(2), the user owns the file, unless a rule allows
   * it. Returns the rule that decided.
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

  /** Extended attributes in `user.` follow the bits of the file; the others are the owner's. */
  xattr(node: Node, name: string, wanted: number, call: RequestContext): MaybePromise<void> {
    const leave = this.#leave(node, wanted === Want.READ ? "read" : "setattr", call);
    if (leave === "free") return;
    if (name !== "" && !name.startsWith("user.")) {
      if (wanted === Want.READ && (name.startsWith("security.") || name.startsWith("system."))) return;
      throw new NineError(
        "EPERM",
        `The attribute ${JSON.stringify(name)}: only the owner may use attributes outside user.*`,
      );
    }
    if (name !== "" && leave === "bits") return this.#bits(node, wanted, call);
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
