import { interopTest } from "../../interop/interop_test_case.ts";
import { startSwtpm, SWTPM_MISSING } from "../../interop/swtpm.ts";
import { checkMeshPage } from "../mesh_page.ts";

interopTest("docs/reference/attestation.md: every command prints what it shows", SWTPM_MISSING, async (t) => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const tpm = stack.use(await startSwtpm(folder));
  await checkMeshPage(t, "docs/reference/attestation.md", { beta: `tpm: ${tpm.path}` });
});
