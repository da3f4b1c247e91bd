/** How a verb on the model of mysqld ends without its result. */
export class VerbFailure extends Error {}
export class DataLost extends VerbFailure {}
