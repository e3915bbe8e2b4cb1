import { COUNTS_STARTS_VARIABLE, VersionsFolder } from "../../node/releases/versions/mod.ts";
import { exists } from "../../os/mod.ts";
import type { UpdateHost } from "./host.ts";

/** For the status: the steps that an update or a rollback has left to the owner. */
export function ownerSteps({ home, version, isKept }: UpdateHost): string[] {
  const { path, unreadFile } = new VersionsFolder(home);
  const steps: string[] = [];
  if (isKept && !Deno.env.has(COUNTS_STARTS_VARIABLE)) {
    steps.push(
      `The installed lux9 command and keeper are older, and no update replaces them: install ${version} by hand, ` +
        `and restart the node. Until then, run ${path}/current/lux9`,
    );
  }
  if (exists(unreadFile)) {
    steps.push(
      `Going back left out settings that the older version cannot read: compare lux9.yaml with ${unreadFile}, then remove that`,
    );
  }
  return steps;
}
