import assert from "node:assert/strict";
import { parseConfig } from "../../node/config/schema/config.ts";
import { allowedIn, deniedIn } from "./export_edits.ts";
import { mountedIn, unmountedIn } from "../../node/config/edits/mounts.ts";

const READ = { write: false, compute: false };
const TEXT = `# My node
mounts:
  - {at: /photos, host:   /srv/photos} # the big disk

listen: [] # nobody else
`;

Deno.test("allowedIn: adds, joins and replaces rules, and keeps what people wrote", () => {
  const first = allowedIn(TEXT, "beta", "/data", READ);
  assert.equal(first, `${TEXT}export:\n  - {path: /data, to: [beta]}\n`);
  const second = allowedIn(first, "gamma", "/data", READ);
  assert.deepEqual(parseConfig(second).export, [{ path: "/data", to: ["beta", "gamma"], ...READ }]);
  const third = allowedIn(second, "beta", "/data", { write: true, compute: true });
  assert.deepEqual(parseConfig(third).export, [
    { path: "/data", to: ["gamma"], ...READ },
    { path: "/data", to: ["beta"], write: true, compute: true },
  ]);
  assert.equal(allowedIn(third, "beta", "/data", { write: true, compute: true }), third);
  for (const text of ["", "# nothing yet", "{}", "---\nlisten: []\n...\n"]) {
    assert.deepEqual(parseConfig(allowedIn(text, "b", "/", READ)).export, [{
      path: "/",
      to: ["b"],
      ...READ,
    }]);
  }
});

Deno.test("allowedIn: what is around the rules and in them stays", () => {
  const text = `listen: []

# What others get
export:
  # holidays
  - path: /photos
    to: [beta] # she asked
copies:   {days: 3}
`;
  const more = allowedIn(text, "gamma", "/photos", READ);
  assert.equal(more, text.replace("[beta]", "[beta, gamma]"));
  assert.equal(deniedIn(more, "gamma", "/photos"), text);
  assert.equal(
    deniedIn(text, "beta", "/photos"),
    "listen: []\n\n# What others get\n# holidays\n# she asked\ncopies:   {days: 3}\n",
  );
});

Deno.test("deniedIn: takes back what was allowed, and says where that was nothing", () => {
  const both = allowedIn(allowedIn(TEXT, "beta", "/data", READ), "gamma", "/data", READ);
  const one = deniedIn(both, "beta", "/data");
  assert.deepEqual(parseConfig(one!).export, [{ path: "/data", to: ["gamma"], ...READ }]);
  assert.equal(deniedIn(one!, "gamma", "/data"), TEXT);
  assert.equal(deniedIn(TEXT, "beta", "/data"), undefined);
  assert.equal(deniedIn(both, "beta", "/other"), undefined);
});

Deno.test("mountedIn: a volume has its place in lux9.yaml, once, and goes again", () => {
  const text = mountedIn(TEXT, "notes", "/notes")!;
  assert.deepEqual(parseConfig(text).mounts.map(({ at }) => at), ["/photos", "/notes"]);
  assert.equal(mountedIn(text, "notes", "/notes"), undefined);
  assert.equal(mountedIn(TEXT, "notes", "/photos"), undefined);
  assert.deepEqual(parseConfig(unmountedIn(text, "notes")!), parseConfig(TEXT));
  assert.equal(unmountedIn(TEXT, "notes"), undefined);
});
