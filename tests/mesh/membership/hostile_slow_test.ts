import { HOSTILE } from "./hostile.ts";
import { testShort } from "../mesh_case.ts";

await testShort(HOSTILE);
