import { checkMeshPage } from "./mesh_page.ts";

Deno.test("docs/net.md: every command prints what it shows", (t) => checkMeshPage(t, "docs/net.md"));
