/** The chapters build on each other, so they share nodes. tests/install/deploy_slow_test.ts runs the example of `deploy`. */
import { checkMeshPage } from "./mesh_page.ts";

const chapters = (...names: string[]) => names.map((name) => `docs/guide/${name}.md`);

Deno.test("the guide from syncing to recovery: every command prints what it shows", (t) =>
  checkMeshPage(t, chapters("sync", "conflicts", "backup", "recovery"), {}, { hasUserFolders: true }));

// This chapter needs beta, which recovery removes from the mesh.
Deno.test("the guide on managing machines: every command prints what it shows", (t) =>
  checkMeshPage(t, chapters("sync", "machines"), {}, { hasUserFolders: true }));
