/** Judges the rights that a restore falls back to by the access check of acl(5). */
import assert from "node:assert/strict";
import { ACCESS_ACL, forOtherGroup, modeWithoutAcl } from "../../../lib/rights/mod.ts";
import { Random } from "../random.ts";
import { SEED, TIMES } from "./inputs.ts";

const Tag = { OWNER: 1, USER: 2, OWNING_GROUP: 4, GROUP: 8, MASK: 16, OTHER: 32 } as const;

Deno.test("a file that loses its ACL or its group gives nobody more access", () => {
  const random = new Random(SEED);
  for (let i = 0; i < 3000 * TIMES; i++) {
    const tags = Object.values(Tag).filter((tag) => tag !== Tag.USER && tag !== Tag.GROUP || random.once(2));
    const acl = Uint8Array.of(2, 0, 0, 0, ...tags.flatMap((tag) => [tag, 0, random.below(8), 0, 0, 0, 0, 0]));
    const bits = (list: Uint8Array, tag: number) => list[6 + 8 * tags.findIndex((one) => one === tag)];
    const mode = bits(acl, Tag.MASK) << 3 | bits(acl, Tag.OTHER);
    const isNamed = tags.includes(Tag.USER) && random.once(3);
    const namedGroups = tags.includes(Tag.GROUP) && random.once(2) ? [Tag.GROUP] : [];
    const access = (list: Uint8Array, mode: number, isInGroup: boolean) => {
      const matching = isNamed ? [Tag.USER] : [...namedGroups, ...isInGroup ? [Tag.OWNING_GROUP] : []];
      if (matching.length === 0) return mode & 7;
      return matching.reduce((all, tag) => all | bits(list, tag), 0) & mode >> 3;
    };

    const wasInGroup = random.once(2);
    const denied = 7 & ~access(acl, mode, wasInGroup);
    const check = (granted: number) => assert.equal(granted & denied, 0, `Seed ${SEED}: ${acl.toHex()}`);
    check(modeWithoutAcl(mode, acl) >> (wasInGroup ? 3 : 0));
    const moved = forOtherGroup({ mode, xattrs: new Map([[ACCESS_ACL, acl]]) });
    const movedAcl = moved.xattrs.get(ACCESS_ACL)!;
    for (const isInGroup of [true, false]) {
      check(access(movedAcl, moved.mode, isInGroup));
      check(modeWithoutAcl(moved.mode, movedAcl) >> (isInGroup ? 3 : 0));
    }
  }
});
