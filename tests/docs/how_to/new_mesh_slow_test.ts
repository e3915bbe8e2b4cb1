import { checkMeshPage } from "../mesh_page.ts";

Deno.test("docs/how-to/new-mesh.md: files, history and backups outlast the move to a new mesh", (t) =>
  checkMeshPage(t, "docs/how-to/new-mesh.md"));
