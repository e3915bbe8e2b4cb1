import { checkMeshPage } from "../mesh_page.ts";

Deno.test("docs/how-to/net.md: every command prints what it shows", (t) =>
  checkMeshPage(t, "docs/how-to/net.md"));
