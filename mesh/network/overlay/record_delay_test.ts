import assert from "node:assert/strict";
import { type LinkState, LinkStates } from "./link_states.ts";
import { recordDelayBeats } from "./record_delay.ts";

/** `a` has published links with `bcde`. These, `f` and the public relay `r` are all linked. So are `wxyz`, apart. */
function delayOf(links: string, wanted = links, members = 20): number {
  const states = new LinkStates<LinkState>();
  const tell = (key: string, links: string) =>
    states.take({ key, sequence: 1, links: [...links.replace(key, "")], isOpenRelay: key === "r" });
  tell("a", "bcde");
  for (const key of "bcdefr") tell(key, "abcdefr");
  for (const key of "wxyz") tell(key, "awxyz");
  return recordDelayBeats({ own: "a", states, links: new Set(links), wanted: new Set(wanted), members });
}

Deno.test("recordDelayBeats lets links wait that change nothing for the others, longer in a larger mesh", () => {
  assert.equal(delayOf("bcdef"), 10);
  assert.equal(delayOf("bcd"), 10);
  assert.equal(delayOf("bcdef", "bcdef", 1000), 30);
});

Deno.test("recordDelayBeats hurries the changes that decide who is there", () => {
  assert.equal(delayOf("bcdef", "bcdef", 6), 0, "a small mesh");
  assert.equal(delayOf("bcd", "bcde"), 0, "a failed neighbour");
  assert.equal(delayOf("bcden"), 0, "a newcomer");
  assert.equal(delayOf("bcf"), 0, "few own links are left");
  assert.equal(delayOf("bcder"), 0, "a public relay");
  assert.equal(delayOf("bcdew"), 0, "another part of the mesh");
});
