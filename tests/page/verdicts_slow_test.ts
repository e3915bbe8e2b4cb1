import { testTour } from "./tours.ts";

testTour("verdicts", ["desktop"]);
