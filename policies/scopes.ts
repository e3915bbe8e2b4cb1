import { isWithin } from "../os/mod.ts";
import type { Export } from "./exported.ts";

type Scopes = readonly (Pick<Export, "path" | "write"> & { readonly skipsHidden?: boolean })[];

/** The access that scopes give to a file. Each level includes the lower ones. `PASS` is for directories that lead to a scope. */
export const Access = { NONE: 0, PASS: 1, READ: 2, WRITE: 3 } as const;

/** The `Access` that scopes give at an absolute path. */
export function accessAt(scopes: Scopes, path: string): number {
  let access: number = Access.NONE;
  for (const scope of scopes) {
    if (scope.skipsHidden && isHiddenBelow(path, scope.path)) continue;
    if (isWithin(path, scope.path)) access = Math.max(access, scope.write ? Access.WRITE : Access.READ);
    else if (isWithin(scope.path, path)) access = Math.max(access, Access.PASS);
  }
  return access;
}

function isHiddenBelow(path: string, top: string): boolean {
  return isWithin(path, top) && path.includes("/.", top === "/" ? 0 : top.length);
}

/** An event as seen from within scopes. A rename across their border is a creation or a removal. */
export function eventInScopes<E extends { event: string; path: string; from?: string }>(
  scopes: Scopes,
  event: E,
): E | undefined {
  const { path, from } = event;
  const sees = (path: string) => accessAt(scopes, path) > Access.NONE;
  if (from === undefined || sees(from) === sees(path)) return sees(path) ? event : undefined;
  if (event.event !== "rename") return sees(path) ? { ...event, from: undefined } : undefined;
  return { ...event, from: undefined, ...sees(path) ? { event: "create" } : { event: "remove", path: from } };
}
