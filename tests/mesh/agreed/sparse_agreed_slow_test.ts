import { testShort } from "../mesh_case.ts";
import { SPARSE_AGREED } from "./sparse_agreed.ts";

await testShort([SPARSE_AGREED]);
