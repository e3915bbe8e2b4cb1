import { sandboxMissing } from "../../../faces/sandbox/testing/sandboxed.ts";
import { which } from "../../interop/command.ts";
import { interopTest } from "../../interop/interop_test_case.ts";
import { checkMeshPage } from "../mesh_page.ts";

interopTest(
  "docs/how-to/cpu.md: every command prints what it shows",
  which("make") ? sandboxMissing : "needs make",
  (t) => checkMeshPage(t, "docs/how-to/cpu.md"),
);
