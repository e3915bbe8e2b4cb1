import { testTour } from "./tours.ts";

testTour("a pinned folder");
