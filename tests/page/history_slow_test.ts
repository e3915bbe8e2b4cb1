import { testTour } from "./tours.ts";

testTour("history", ["phone"]);
