import assert from "node:assert/strict";
import { type LinkState, LinkStates } from "./link_states.ts";
import { Overlay } from "./overlay.ts";

/** The overlay of `a`, on a ring in the order of the alphabet. */
function overlayOfA(members: string, settleMs = 0) {
  const states = new LinkStates<LinkState>();
  const overlay = new Overlay({ own: "a", degree: 2, holdMs: 3000, lingerMs: 6000, settleMs, states });
  overlay.allow(new Set(members));
  let sequence = 0;
  const tell = (key: string, links: string, isOpenRelay = false) =>
    states.take({ key, sequence: ++sequence, links: [...links], isOpenRelay });
  const plan = (links: string, nowMs: number, isOpen = true) => {
    const { there, wanted } = overlay.plan({ links: new Set(links), isOpen }, nowMs);
    return { there: [...there].sort().join(""), wanted: [...wanted].sort().join("") };
  };
  return { overlay, tell, plan };
}

Deno.test("Overlay: a link counts only if both ends name it, and absent neighbours are dialled", () => {
  const { tell, plan } = overlayOfA("bcde");
  tell("b", "ac");
  tell("c", "b");
  tell("d", "c");
  assert.deepEqual(plan("b", 0), { there: "bc", wanted: "bce" });
});

Deno.test("Overlay: a stand-in is wanted once its choice has lasted", () => {
  const { tell, plan } = overlayOfA("bcde", 500);
  tell("b", "ac");
  tell("c", "bd");
  assert.equal(plan("b", 0).wanted, "be");
  tell("d", "c");
  assert.equal(plan("b", 400).wanted, "be");
  assert.equal(plan("b", 800).wanted, "be");
  assert.equal(plan("b", 900).wanted, "bde");
});

Deno.test("Overlay: a lost neighbour is away at once, and the members behind it after the hold time", () => {
  const { tell, plan } = overlayOfA("bcd");
  for (const [key, links] of [["b", "ac"], ["c", "bd"], ["d", "c"]]) tell(key, links);
  assert.equal(plan("b", 0).there, "bcd");
  assert.deepEqual(plan("", 1000), { there: "cd", wanted: "bcd" });
  assert.equal(plan("", 4000).there, "");
});

Deno.test("Overlay: the end of a link that was not wanted says nothing of its member", () => {
  const { tell, plan } = overlayOfA("bcd");
  for (const [key, links] of [["b", "ac"], ["c", "bd"], ["d", "ca"]]) tell(key, links);
  plan("bcd", 0);
  plan("bd", 1000);
  assert.equal(plan("", 2000).there, "c");
});

Deno.test("Overlay: a link that is not wanted ends, unless it is the only path", () => {
  const { overlay, tell, plan } = overlayOfA("bcd");
  for (const [key, links] of [["b", "a"], ["c", "a"], ["d", "a"]]) tell(key, links);
  assert.equal(plan("bcd", 0).wanted, "bd");
  const spare = (nowMs: number) => [...overlay.prune("bcd", nowMs).spare].join("");
  assert.equal(spare(7000), "");
  assert.equal(plan("bcd", 7000).wanted, "bcd");
  tell("b", "ac");
  tell("c", "ab");
  assert.equal(spare(8000), "");
  assert.equal(plan("bcd", 8000).wanted, "bd");
  assert.equal(spare(9000), "c");
  overlay.use("c", 9000);
  assert.equal(spare(10_000), "");
});

Deno.test("Overlay: a node behind a router wants a link with a public relay", () => {
  const { tell, plan } = overlayOfA("bcd");
  tell("b", "ac");
  tell("c", "bd", true);
  tell("d", "ca");
  assert.deepEqual([plan("bd", 0).wanted, plan("bd", 0, false).wanted], ["bd", "bcd"]);
});
