/** What `mesh revoke` and `invite --replace` tell the owner about a removal. */
import type { Tree } from "../../9p/mod.ts";
import type { VotersStatus } from "../../mesh/consensus/agreed/mod.ts";
import { visible, warn } from "../base/output.ts";
import { meshStatusOf, readMesh } from "../../services/jobs/mesh/order_mesh.ts";
import { askPublishers } from "../../faces/client/modules/mod.ts";

/** Says what will stop working. The removal of a stolen machine is urgent, so a check that fails is left out. */
export async function warnBeforeRevocation(tree: Tree, node: string): Promise<void> {
  await warnOfLostQuorum(tree, node);
  const isDryRun = true;
  const translators = await askPublishers(tree, "untrust", node, isDryRun).catch(() => []);
  if (translators.length === 0) return;
  const names = translators.map(({ name }) => visible(name)).join(", ");
  warn(
    `Each node removes the translators that came from ${node}, here: ${names}. ` +
      "Their outputs fail until you install them again from their source, with lux9 translator install",
  );
}

/** Warns before a removal that would leave /agreed without a quorum. If this check fails, the removal still goes ahead. */
async function warnOfLostQuorum(tree: Tree, node: string): Promise<void> {
  const text = await readMesh(tree, "voters.json").catch(() => undefined);
  if (text === undefined) return;
  const { voters, quorum }: VotersStatus = JSON.parse(text);
  const staying = voters.filter(({ name }) => name !== node).length;
  if (staying === voters.length) return;
  if (staying >= quorum) {
    return warn(
      `${node} is a voter, and a replacement does not inherit that. ${staying} voters stay: lux9 mesh voters add NODE adds another`,
    );
  }
  warn(
    `${node} is ${staying === 0 ? "the only voter" : "a voter that the quorum needs"}. ` +
      "Without it, locks, updates and changes of /agreed stop until you run lux9 mesh voters --reset on an admin",
  );
}

/** Prints the steps that remain after a removal. The removal has taken effect, so an error here must not fail the command. */
export async function warnAfterRevocation(
  tree: Tree,
  node: string,
  { isReplaced = false } = {},
): Promise<void> {
  const { removed = [], volumes = [] } = await meshStatusOf(tree).catch(() => undefined) ??
    {};
  for (const { name, isReversible, overruledBy } of removed) {
    if (name === node && isReversible) {
      warn(
        `The revocation is not final yet: ${node} became an admin before this node did, so whoever has its key can undo it. ` +
          `Confirm it with the recovery key: lux9 mesh revoke ${node} --recovery`,
      );
    }
    if (overruledBy === node) {
      warn(
        `${name} had revoked ${node} before, and ${node} undid that. What it did to the mesh since then still counts. ` +
          `If ${name} can be trusted, annul all of it there: lux9 mesh revoke ${node} --recovery`,
      );
    }
  }
  for (const { name, sharer, isReadOnly } of isReplaced ? [] : volumes) {
    if (sharer !== node || !isReadOnly) continue;
    warn(`Only ${node} could change the volume ${name}. To pass that on: lux9 share ${name} --owner NODE`);
  }
}
