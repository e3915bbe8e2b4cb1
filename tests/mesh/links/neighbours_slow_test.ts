import { testShort } from "../mesh_case.ts";
import { NEIGHBOURS } from "./neighbours.ts";

await testShort(NEIGHBOURS);
