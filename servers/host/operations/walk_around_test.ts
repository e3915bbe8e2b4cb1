import { Principals } from "../../../9p/mod.ts";
import type { Dentry } from "../dentry.ts";
import { host } from "../host.ts";
import { callOf, fails, Fixture, owner } from "../testing/fixture.ts";

Deno.test("the data directory stays closed to others after a folder above it was renamed", () => {
  using fixture = new Fixture();
  const home = fixture.at("share/lux9");
  Deno.mkdirSync(home, { recursive: true });
  using server = host(fixture.served, { principals: new Principals(), home });
  const other = callOf("claimed", "bob");
  Deno.renameSync(fixture.at("share"), fixture.at("moved"));
  const moved = server.walk(server.attach("", owner) as Dentry, "moved", other) as Dentry;
  fails("EACCES", () => server.walk(moved, "lux9", other));
  server.walk(moved, "lux9", owner);
});

Deno.test("the data directory stays closed to others if it is served or bound itself", () => {
  using fixture = new Fixture();
  Deno.mkdirSync(fixture.at("lux9/mesh"), { recursive: true });
  const options = { principals: new Principals(), home: fixture.at("lux9") };
  using itself = host(options.home, options);
  using above = host(fixture.served, options);
  const bound = above.walk(above.attach("", owner) as Dentry, "lux9", owner) as Dentry;
  for (const [server, home] of [[itself, itself.attach("", owner) as Dentry], [above, bound]] as const) {
    server.walk(home, "mesh", owner);
    fails("EACCES", () => server.walk(home, "mesh", callOf("claimed", "bob")));
  }
});

Deno.test("a folder with the node's keys stays closed to others if it is served itself, and the user's own folder does not", () => {
  using fixture = new Fixture();
  const options = { principals: new Principals(), home: fixture.at("lux9") };
  const lookUp = (name: string) => {
    Deno.mkdirSync(`${options.home}/${name}`, { recursive: true });
    Deno.writeTextFileSync(`${options.home}/${name}/key`, "secret");
    using server = host(`${options.home}/${name}`, options);
    server.walk(server.attach("", owner) as Dentry, "key", callOf("claimed", "bob"));
  };
  fails("EACCES", () => lookUp("mesh"));
  lookUp("site");
});
