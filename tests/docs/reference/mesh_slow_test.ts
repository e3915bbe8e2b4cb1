import { rigMissing } from "../../interop/fuse/rig.ts";
import { interopTest } from "../../interop/interop_test_case.ts";
import { whyNot } from "../../translators/computing_node.ts";
import { checkMeshPage } from "../mesh_page.ts";

const PAGE = "docs/reference/mesh.md";

interopTest(
  `${PAGE}: every command prints what it shows`,
  whyNot() ?? rigMissing("9pfuse"),
  (t) => checkMeshPage(t, PAGE, {}, { hasUserFolders: true }),
);
