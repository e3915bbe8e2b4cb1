/** The chapters build on each other, so they share nodes. tests/install/deploy_test.ts runs the example of `deploy`. */
import { checkMeshPage } from "./mesh_page.ts";

const chapters = (...names: string[]) => names.map((name) => `docs/guide/${name}.md`);

Deno.test("the guide on several machines: every command prints what it shows", (t) =>
  // Recovery comes last, because it removes beta from the mesh.
  checkMeshPage(t, chapters("sync", "conflicts", "backup", "machines", "recovery"), {}, {
    hasUserFolders: true,
  }));
