/** The policies of a fleet file: those of the mesh in `/agreed/policies`, and those of each host in its `/policies`. */
import { hash } from "node:crypto";
import type { Tree } from "../../9p/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import type { Report as PolicyReport } from "../../services/policies/mod.ts";
import { writeAgreed } from "../agreed/put_agreed.ts";
import { askIn, type TextDraft } from "../policies/ask.ts";
import type { Declaration, Declared, Report } from "./declared.ts";
import { homeFilesOn, putPolicy } from "./remote.ts";
import type { SshSession } from "./ssh_session.ts";

const FOLDER = "/agreed/policies";
const LATER_LINE = /\n# Added by lux9 deploy # later: .*\n$/;

/**
 * Call it before the hosts join, so that none gets a file before the rule that forbids it. `coming` are their names, which a
 * policy may only use with a comment that announces them.
 */
export async function deployMeshPolicies(
  tree: Tree,
  policies: readonly TextDraft[],
  coming: readonly string[],
  declared: Declared,
  report: Report,
): Promise<void> {
  if (policies.length === 0) return;
  const drafts = policies.map((policy) => {
    const later = coming.map((name) => `node:${name}`).filter((name) => policy.text.includes(name));
    const line = later.length > 0 ? `\n# Added by lux9 deploy # later: ${later.join(", ")}\n` : "";
    return { ...policy, text: policy.text + line };
  });
  const { failures } = await askIn<PolicyReport>(tree, { test: drafts });
  if (failures.length > 0) throw new Error(failures.join("; "));
  for (const [i, { name, text }] of drafts.entries()) {
    const path = `${FOLDER}/${name}`;
    const stored = await ignoreErrno(["ENOENT"], tree.readText(path)) ?? "";
    await declared.settle({
      ...declarationOf(path, policies[i], stored.replace(LATER_LINE, "")),
      id: path,
      async apply() {
        await ignoreErrno(["EEXIST"], tree.mkdir(FOLDER, 0o755));
        await writeAgreed(tree, { bytes: new TextEncoder().encode(text), mode: 0o644 }, path, {
          final: true,
        });
      },
    }, report);
  }
}

/** `key` is that of the host's node. */
export async function deployHostPolicies(
  ssh: SshSession,
  key: string | undefined,
  policies: readonly TextDraft[],
  declared: Declared,
  report: Report,
): Promise<void> {
  for (const policy of policies) {
    const path = `/policies/${policy.name}`;
    await declared.settle({
      ...declarationOf(path, policy, await homeFilesOn(ssh).read(`policies.d/${policy.name}`)),
      id: `${key} ${path}`,
      apply: () => putPolicy(ssh, policy),
    }, report);
  }
}

function declarationOf(
  path: string,
  { text, label }: TextDraft,
  stored: string,
): Omit<Declaration, "id" | "apply"> {
  return {
    wanted: hash("sha256", text),
    actual: hash("sha256", stored),
    step: `${stored === "" ? "Add" : "Replace"} the policy ${path}`,
    overruled: `${path} was later ${
      stored === "" ? "removed" : "changed"
    } by a command, and stays so. To deploy it again, edit ${label}`,
  };
}
