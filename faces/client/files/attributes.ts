import type { RemoteFile, Timestamp, Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";

const ACCESS_LIST = "system.posix_acl_access";

/** The extended attributes that belong to users, not to the system or to Lux9. */
export function isUserAttribute(name: string): boolean {
  return name.startsWith("user.") && !name.startsWith("user.lux9.");
}

export async function readAttributes(
  file: RemoteFile,
  isWanted: (name: string) => boolean,
): Promise<Map<string, Uint8Array>> {
  const attributes = new Map<string, Uint8Array>();
  for (const name of await ignoreErrno(["EOPNOTSUPP"], file.listxattr()) ?? []) {
    const value = isWanted(name) && await ignoreErrno(["ENODATA"], file.getxattr(name));
    if (value) attributes.set(name, value);
  }
  return attributes;
}

/** Copies users' attributes and the access list, as far as the target takes them. With `needsAccessList`, it throws if that is lost. */
export async function copyAttributes(
  tree: Tree,
  from: string,
  to: string,
  { needsAccessList = false } = {},
): Promise<void> {
  await using source = await tree.walk(from);
  const isWanted = (name: string) => isUserAttribute(name) || name === ACCESS_LIST;
  const attributes = await ignoreErrno(["EACCES"], readAttributes(source, isWanted)) ??
    // A user who may not read the file can still read its access list.
    await ignoreErrno(
      needsAccessList ? [] : ["EACCES"],
      readAttributes(source, (name) => name === ACCESS_LIST),
    );
  if (!attributes?.size) return;
  await using target = await tree.walk(to);
  for (const [name, value] of attributes) {
    const isNeeded = needsAccessList && name === ACCESS_LIST;
    await ignoreErrno(isNeeded ? [] : ["EOPNOTSUPP", "EPERM", "EACCES"], target.setxattr(name, value));
  }
}

/** A new file inherits its directory's default access list, which may let in more users than the file that it replaces did. */
export async function dropInheritedAccess(tree: Tree, path: string): Promise<void> {
  await using file = await tree.walk(path);
  const names = await ignoreErrno(["EOPNOTSUPP"], file.listxattr());
  if (names?.includes(ACCESS_LIST)) await file.setxattr(ACCESS_LIST, null);
}

export async function hasAccessList(tree: Tree, path: string): Promise<boolean> {
  await using file = await tree.walk(path);
  return (await ignoreErrno(["EOPNOTSUPP", "EACCES"], file.listxattr()))?.includes(ACCESS_LIST) ?? false;
}

export function timestampOf(time: Date): Timestamp {
  const sec = Math.floor(time.getTime() / 1000);
  return { sec, nsec: (time.getTime() - sec * 1000) * 1e6 };
}
