import { checkMeshPage } from "./mesh_page.ts";

Deno.test("docs/dotfiles.md: every command of its sessions prints what it shows", (t) =>
  checkMeshPage(t, "docs/dotfiles.md", {}, { hasUserFolders: true }));
