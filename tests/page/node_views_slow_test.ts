import { testTour } from "./tours.ts";

testTour("servers, advice and ask");
