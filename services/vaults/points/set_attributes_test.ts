import assert from "node:assert/strict";
import { S } from "../../../9p/qid.ts";
import { setAttributes } from "./set_attributes.ts";

/** The mode that a file of mode 4660 ends with, if the system refuses these changes. */
async function modeDespite(refused: readonly ("uid" | "gid")[]): Promise<string> {
  const attr = { uid: 1, gid: 1, mode: 0 };
  const file = {
    attr: () => Promise.resolve(attr),
    change: (change) =>
      refused.some((key) => key in change)
        ? Promise.reject(new Error("Not permitted"))
        : Promise.resolve(Object.assign(attr, change)),
  };
  await setAttributes(file, { uid: 2, gid: 2, mode: S.IFREG | 0o4660, xattrs: new Map() }, () => {});
  return attr.mode.toString(8);
}

Deno.test("a restored file keeps setuid only with its owner and group, and its group's rights only with its group", async () => {
  assert.equal(await modeDespite([]), "4660");
  assert.equal(await modeDespite(["uid"]), "660");
  assert.equal(await modeDespite(["gid"]), "600");
  assert.equal(await modeDespite(["uid", "gid"]), "600");
});
