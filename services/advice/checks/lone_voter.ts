import type { Check } from "./check.ts";

export const loneVoter: Check = {
  name: "lone-voter",
  rule: "The mesh uses /agreed and has several nodes, but only one of them votes.",
  sources: ["/health.json"],
  find({ health: { mesh } }) {
    if (mesh?.voters?.length !== 1 || mesh.others.length === 0) return [];
    // Without a quorum no voter can be added, and `lost-quorum` has the remedy.
    if (mesh.quorum?.isLost) return [];
    const [voter] = mesh.voters;
    const members = [{ name: mesh.node, role: mesh.role }, ...mesh.others];
    const able = members.filter(({ name, role }) => name !== voter && ["admin", "member"].includes(role));
    const admin = mesh.role === "admin" ? undefined : members.find(({ role }) => role === "admin");
    const remedy = able.length >= 2
      ? {
        argv: ["lux9", "mesh", "voters", "add", able[0].name, able[1].name],
        effect: "Makes three voters, of which any one may be away. Choose machines that are always on.",
      }
      : {
        argv: ["lux9", "invite"],
        effect: "Lets another node in. It takes three voters: with two, both would have to be there.",
      };
    return [{
      // With two nodes, one voter is the best that the user can do.
      ...able.length < 2 && { isHarmless: true },
      summary: `${voter} is the only voter of the mesh`,
      evidence: [`While it is away, none of the ${members.length} nodes gets a lock or changes /agreed`],
      remedy: { ...remedy, ...admin && { on: admin.name } },
    }];
  },
};
