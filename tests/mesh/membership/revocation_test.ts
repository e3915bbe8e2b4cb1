import { testShort } from "../mesh_case.ts";
import { REVOCATION } from "./revocation.ts";

await testShort(REVOCATION);
