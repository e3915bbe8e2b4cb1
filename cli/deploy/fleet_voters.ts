import type { Tree } from "../../9p/mod.ts";
import type { VotersStatus } from "../../mesh/consensus/agreed/mod.ts";
import { meshStatusOf, orderMesh, readMesh } from "../../services/jobs/mesh/order_mesh.ts";
import type { Declared, Report } from "./declared.ts";
import { isNodeOf } from "./fleet.ts";

/** Makes these nodes the voters. It adds them first, and removes no other voter unless all of them vote. */
export async function deployVoters(
  tree: Tree,
  names: readonly string[],
  declared: Declared,
  report: Report,
): Promise<void> {
  const { members } = await meshStatusOf(tree);
  const { voters }: VotersStatus = JSON.parse(await readMesh(tree, "voters.json"));
  const memberOf = (name: string) => members.find((member) => isNodeOf({ name }, member));
  const votes = (key: string) => voters.some((voter) => voter.key === key);
  const hasOldSeat = (name: string) =>
    voters.some((voter) => voter.name === name && voter.key !== memberOf(name)?.key);
  let areAllVoters = true;
  // A replaced host must give up its predecessor's seat first, so the others are added before it.
  for (const listed of names.toSorted((a, b) => Number(hasOldSeat(a)) - Number(hasOldSeat(b)))) {
    const member = memberOf(listed);
    if (!member && !declared.isDry) throw new Error(`The voter ${listed} has not joined the mesh`);
    const { name = listed, key = "" } = member ?? {};
    const id = `${key} votes`;
    areAllVoters &&= votes(key) || declared.lastOf(id) !== "true";
    await declared.settle({
      id,
      wanted: "true",
      actual: String(votes(key)),
      step: `Make ${name} a voter${hasOldSeat(name) ? ` in place of the removed ${name}` : ""}`,
      overruled: `A later command took ${name} out of the voters, and it stays out: ` +
        `edit the fleet file, or run lux9 mesh voters add ${name}`,
      async apply() {
        if (hasOldSeat(name)) await orderMesh(tree, ["remove-voter", name]);
        await orderMesh(tree, ["add-voter", name]);
      },
    }, report);
  }
  const listed = new Set(names.map((name) => memberOf(name)?.name ?? name));
  const others = new Map([...members, ...voters].map(({ key, name }) => [key, name]));
  for (const [key, name] of areAllVoters ? others : []) {
    if (listed.has(name)) continue;
    await declared.settle({
      id: `${key} votes`,
      wanted: "false",
      actual: String(votes(key)),
      step: `Remove ${name} from the voters`,
      overruled: `A later command made ${name} a voter, and it stays one: ` +
        `edit the fleet file, or run lux9 mesh voters remove ${name}`,
      apply: () => orderMesh(tree, ["remove-voter", name]),
    }, report);
  }
}
