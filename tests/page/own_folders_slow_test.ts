import { testTour } from "./tours.ts";

testTour("own folders", ["phone"]);
