import assert from "node:assert/strict";
import { O, type Tree } from "../../9p/mod.ts";
import { type Action, may, Policy, splitPath } from "../../policies/mod.ts";
import { parsePolicy, standIn } from "../../policies/text/mod.ts";
import { Random } from "../fuzz/random.ts";
import { ALL_ACTIONS, NAMES, randomRules, reference } from "./reference.ts";
import { fill, outcome, ruledNode } from "./ruled_node.ts";
import { slow } from "../support/form.ts";
import { nextSecond } from "../support/clock_ticks.ts";

const SEED = Number(Deno.env.get("LUX9_SEED") ?? 18);
const REQUESTS = Number(Deno.env.get("LUX9_REQUESTS") ?? 3000);
const ROLES = new Map([["beta", "reader"]]);
const DIRS = Array.from({ length: 40 }, (_, i) => `d${i}`);
const FILES = DIRS.flatMap((dir, i) =>
  ["a", "b", "c", "d"].map((name) => `${dir}/${name}${i}.${i % 7}${name}`)
);
/** The tree shows the same directory at each of these. */
const PLACES = ["/data/in", "/again/in", "/bound/it", "/twice/it", "/union/it"];

Deno.test(`may: 1,000 rules decide as the reference does (seed ${SEED})`, () => {
  const random = new Random(SEED);
  const paths = PLACES.flatMap((place) => FILES.map((file) => `${place}/${file}`));
  const rules = randomRules(random, 1000, paths);
  const policy = new Policy(parsePolicy("p", JSON.stringify({ rules })).rules, ROLES);
  const seen = new Set();
  for (let i = 0; i < REQUESTS * 3; i++) {
    const user = random.pick(Object.keys(NAMES));
    const action = random.pick(ALL_ACTIONS);
    const subject = {
      ...standIn(user),
      groups: new Set(NAMES[user].includes("group:staff") ? ["staff"] : []),
    };
    const at = Array.from(
      { length: 1 + random.below(3) },
      () => random.pick(paths) + random.pick(["", "x", "/y"]),
    );
    const { effect, isWritten } = may(subject, action as Action, () => at[0], policy.at(at.map(splitPath)));
    assert.equal(isWritten && effect, reference(rules, user, action, at), `${user} ${action} ${at}`);
    seen.add(isWritten && effect);
  }
  assert.equal(seen.size, 3);
});

slow.test(`1,000 rules hold as the reference says, through every way in which a file is shown (seed ${SEED})`, async () => {
  const random = new Random(SEED);
  await using node = await ruledNode(
    "mounts: [{ at: /again, volume: data }, { at: /union/it, mem: {} }, { at: /r, mem: {} }]",
  );
  const { owner } = node;
  await fill(owner, "/data/in/", ...DIRS.map((dir) => `/data/in/${dir}/`));
  const isOpen = (file: string) => !file.endsWith("d");
  for (const [i, file] of FILES.entries()) {
    await owner.writeFile(`/data/in/${file}`, "text\n", isOpen(file) ? 0o666 : 0o600);
    await owner.writeFile(`/r/${i}.fn`, `from: /data/in/${file}\npipe: head\n`, 0o644);
  }
  await owner.writeFile(
    "/ctl",
    "snapshot create data s\nbind /data/in /bound/it\nbind /bound/it /twice/it\nbind -a /data/in /union/it\nbind /snap/data/s/in /old/it",
  );
  const rules = randomRules(random, 1000, PLACES.flatMap((place) => FILES.map((file) => `${place}/${file}`)));
  const moment = new Date().toISOString().slice(0, 19);
  // What is changed from here on has a later second.
  await nextSecond();
  await node.rule(...rules);
  node.policies.setMesh({ roles: ROLES, names: new Set(ROLES.keys()), shared: new Map() });
  const trees = new Map<string, Tree>();
  for (const user of Object.keys(NAMES)) trees.set(user, await node.as(user));

  /** Each way: the places that it adds to those of the file. The last one is walked to. */
  const snapshot = ["/old/it", "/snap/data/s/in"];
  const ways: Record<string, string[]> = {
    ...Object.fromEntries(PLACES.map((place) => [place, [place]])),
    snapshot,
    "bound snapshot": snapshot.toReversed(),
    history: [`/snap/data/${moment}Z/in`],
    "/x": ["/x/head/bound/it"],
    "/x of a snapshot": [...snapshot, "/x/head/snap/data/s/in"],
    recipe: [],
  };
  const counts = Object.fromEntries(Object.keys(ways).map((way) => [way, { ok: 0, EACCES: 0 }]));
  for (let i = 0; i < REQUESTS; i++) {
    const way = random.pick(Object.keys(ways));
    const user = random.pick(Object.keys(NAMES));
    const file = random.pick(FILES);
    const action = PLACES.includes(way)
      ? random.pick(["read", "write", "setattr", "create", "remove"])
      : "read";
    const path = way === "recipe" ? `/r/${FILES.indexOf(file)}` : `${ways[way].at(-1)}/${file}`;
    const stored = [...PLACES, ...ways[way].filter((place) => !place.startsWith("/x/"))];
    const says = (action: string, places = stored) =>
      reference(rules, user, action, places.map((place) => `${place}/${file}`));
    const isDenied = says(action, [...stored, ...ways[way]]) === "deny" ||
      action === "create" && says("write") === "deny" ||
      /^\/x|recipe/.test(way) && says("compute") === "deny";
    const byBits = (user !== "none" || action === "read") &&
      (isOpen(file) || action === "create" || action === "remove");
    const expected = !isDenied && (user === "node:beta" || byBits || says(action) === "allow")
      ? "ok"
      : "EACCES";

    const found = await outcome(request(trees.get(user)!, action, path));
    // A name that is taken shows that the guard let the request pass.
    assert.equal(found === "EEXIST" ? "ok" : found, expected, `${user} ${action} ${path}`);
    counts[way][expected]++;
    if (action === "remove" && found === "ok") {
      await owner.writeFile(`/data/in/${file}`, "text\n", isOpen(file) ? 0o666 : 0o600);
    }
  }
  if (Deno.env.has("LUX9_REQUESTS")) console.table(counts);
  for (const [way, { ok, EACCES }] of Object.entries(counts)) {
    assert.ok(ok > 20 && EACCES > 20, `${way}: ${ok}, ${EACCES}`);
  }
});

async function request(tree: Tree, action: string, path: string): Promise<void> {
  if (action === "read") assert.equal(new TextDecoder().decode(await tree.readFile(path)), "text\n");
  else if (action === "write") await (await tree.open(path, O.WRONLY)).close();
  else if (action === "create") await tree.create(path, 0o666, O.WRONLY);
  else if (action === "remove") await tree.remove(path);
  else await tree.setattr(path, { mtime: "now" });
}
