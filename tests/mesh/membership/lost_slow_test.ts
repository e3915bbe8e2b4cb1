import { LOST } from "./lost.ts";
import { testShort } from "../mesh_case.ts";

await testShort(LOST);
