import { checkMeshPage } from "./mesh_page.ts";

// guide_one_machine_slow_test.ts runs the README's sessions of one machine.
Deno.test("README.md on several machines: every command prints what it shows", (t) =>
  checkMeshPage(t, "README.md", {}, { hasUserFolders: true }));
