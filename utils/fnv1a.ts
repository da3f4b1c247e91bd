/**
 * Computes the 32-bit FNV-1a hash of a string's bytes or code points. The result is stable across releases.
 */
export function hashFnv1a(units: Iterable<number>): number {
  let hash = 0x811c9dc5;
  for (const unit of units) hash = Math.imul(hash ^ unit, 0x01000193) >>> 0;
  return hash;
}
