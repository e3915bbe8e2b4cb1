import { checkMeshPage } from "../mesh_page.ts";

Deno.test("docs/how-to/dotfiles.md: every command of its sessions prints what it shows", (t) =>
  checkMeshPage(t, "docs/how-to/dotfiles.md", {}, { hasUserFolders: true }));
