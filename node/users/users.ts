import { NONUNAME, Principals } from "../../9p/client_only.ts";
import type { Principal, User } from "../../9p/mod.ts";
import { ignoreErrnoSync, NineError } from "../../os/mod.ts";

/** Which names of users a listener believes: "Who is asking" in docs/design/security.md. */
export type AuthMode = "owner" | "none" | "trust";

/** The users and groups that a node knows. */
export interface Users {
  readonly principals: Principals;
  /** The user that the node's own process runs as. */
  readonly owner: User;
  /** The user of a session that claims this name and number. */
  identify(authMode: AuthMode, uname: string, nUname: number): User;
}

const NONE: User = { name: "none", groups: new Set(), standing: "none" };

/** The users and groups of `lux9.yaml`. */
export interface UsersConfig {
  readonly users: Readonly<Record<string, { readonly uid: number; readonly groups: readonly string[] }>>;
  readonly groups: Readonly<Record<string, number>>;
}

/** Reads the machine's tables, which `lux9.yaml` adds to. */
export function loadUsers(config: UsersConfig, files = machineFiles()): Users {
  const passwd = parseColons(files.passwd);
  const group = parseColons(files.group);
  const users: [Principal, number][] = Object.entries(config.users).map(([name, { uid }]) => [name, uid]);
  const groups: [Principal, number][] = Object.entries(config.groups);
  for (const [name, , uid] of passwd) users.push([name, Number(uid)]);
  for (const [name, , gid] of group) groups.push([name, Number(gid)]);
  const principals = new Principals(users, groups);

  const groupsOf = new Map<Principal, Set<Principal>>();
  const join = (user: Principal, group: Principal) => groupsOf.getOrInsert(user, new Set()).add(group);
  for (const [user, { groups: names }] of Object.entries(config.users)) {
    for (const name of names) join(user, name);
  }
  // The primary group comes first: new files get it.
  for (const [name, , , gid] of passwd) join(name, principals.group(Number(gid)));
  for (const [name, , , members] of group) {
    for (const user of (members ?? "").split(",")) if (user) join(user, name);
  }

  const uid = Deno.uid() ?? 0;
  const owner: User = {
    name: principals.user(uid),
    groups: groupsOf.get(principals.user(uid)) ?? new Set([principals.group(Deno.gid() ?? 0)]),
    standing: "owner",
  };

  function claimed(uname: string, nUname: number): User {
    const number = nUname !== NONUNAME ? nUname : /^\d{1,10}$/.test(uname) ? Number(uname) : undefined;
    const name = number === undefined ? uname : principals.user(number);
    // uid 0 stands for the node's own process.
    if (number === 0 || (number === undefined && name === principals.user(0))) return owner;
    if (name === "" || name === "none") return NONE;
    if (name.startsWith("node:")) {
      throw new NineError("EPERM", `${name} is another node only where it proves its key, in the mesh`);
    }
    return {
      name,
      groups: groupsOf.get(name) ?? new Set([principals.group(principals.uid(name))]),
      standing: "claimed",
    };
  }

  return {
    principals,
    owner,
    identify(authMode, uname, nUname) {
      if (new TextEncoder().encode(uname).byteLength > UNAME_BYTES_MAX) {
        throw new NineError(
          "EINVAL",
          `A uname of ${uname.length} characters; the limit is ${UNAME_BYTES_MAX} bytes`,
        );
      }
      if (authMode === "owner") return owner;
      return authMode === "none" ? NONE : claimed(uname, nUname);
    },
  };
}

/** Whether a token's user is one of the node's: a removed user's tokens do not work. Undefined stands for the owner. */
export function hasUser({ principals }: Users, name: string | undefined): boolean {
  return name === undefined || name === "none" || principals.user(principals.uid(name)) === name;
}

/** The names that this machine's tables give to numbers. */
export function machinePrincipals(): Principals {
  return loadUsers({ users: {}, groups: {} }).principals;
}

const UNAME_BYTES_MAX = 255;

interface Files {
  readonly passwd: string;
  readonly group: string;
}

function machineFiles(): Files {
  return { passwd: readIfThere("/etc/passwd"), group: readIfThere("/etc/group") };
}

/** A container or sandbox may have no tables. Other failures throw, or users would escape the rules for their groups. */
function readIfThere(path: string): string {
  return ignoreErrnoSync(["ENOENT", "EACCES", "EPERM"], () => Deno.readTextFileSync(path)) ?? "";
}

/** The lines of passwd(5) and group(5). */
function parseColons(text: string): string[][] {
  return text.split("\n").filter((line) => line !== "" && !line.startsWith("#")).map((line) =>
    line.split(":")
  );
}
