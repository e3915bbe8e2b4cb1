import { resolvePath, statIfThere } from "../../os/mod.ts";

/** Where temporary files go: `$TMPDIR` where that is a folder, else `/tmp`. Absolute, since people are shown paths in it. */
export function temporaryFolder(): string {
  const wanted = Deno.env.get("TMPDIR");
  return wanted && statIfThere(wanted)?.isDirectory ? resolvePath(wanted) : "/tmp";
}

/** "If an implementation encounters a relative path in any of these variables it should consider the path invalid and ignore it." (XDG Base Directory Specification) */
export function absolute(name: string): string | undefined {
  const path = Deno.env.get(name);
  return path?.startsWith("/") ? path : undefined;
}
