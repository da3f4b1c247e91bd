/** Vitest runs the smallest file last: this one deletes the shared cluster. */
import { wholeLifecycle } from "./lifecycle";
import { scenario } from "./shop";

scenario("a deleted cluster is recreated on its retained volumes, then deleted completely", wholeLifecycle);
