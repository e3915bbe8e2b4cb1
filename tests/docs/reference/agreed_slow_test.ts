import { checkMeshPage } from "../mesh_page.ts";

Deno.test("docs/reference/agreed.md: every command prints what it shows", (t) =>
  checkMeshPage(t, "docs/reference/agreed.md"));
