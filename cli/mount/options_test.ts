import assert from "node:assert/strict";
import { ALLOW_STALE_SUFFIX, MAX_READ_SUFFIX, namesOf } from "../../9p/client_only.ts";
import { fuseCommand } from "./background.ts";
import { attachName, withListedOptions } from "./options.ts";

Deno.test("-o allow_stale reaches the daemon and the attach name, which an older node takes for the same folder", () => {
  const options = withListedOptions({ options: "aname=/n/beta,allow_stale" });
  assert(fuseCommand({ net: "unix", path: "/run/9p" }, "/mnt", options).includes("--allow-stale"));
  const aname = attachName(options)!;
  assert(aname.endsWith(ALLOW_STALE_SUFFIX));
  assert(!aname.endsWith(MAX_READ_SUFFIX), "the node would take the client for 9pfuse");
  assert.deepEqual(namesOf(aname + MAX_READ_SUFFIX), ["n", "beta"]);
  assert.equal(attachName({ aname: "/n/beta" }), "/n/beta");
});
