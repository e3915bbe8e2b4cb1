import { checkMeshPage } from "./mesh_page.ts";

for (const page of ["docs/how-to/mesh.md", "docs/tutorials/first-mesh.md", "README.md"]) {
  Deno.test(`${page}: every command of its sessions of several machines prints what it shows`, (t) =>
    checkMeshPage(t, page, {}, { hasUserFolders: true }));
}
