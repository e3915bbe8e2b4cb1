import { AGREED } from "./agreed.ts";
import { testShort } from "../mesh_case.ts";

await testShort(AGREED);
