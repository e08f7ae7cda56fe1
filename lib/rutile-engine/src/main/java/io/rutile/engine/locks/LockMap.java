package io.rutile.engine.locks;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.tree.SortedTree;
import org.jspecify.annotations.Nullable;

/**
 * The places of all locks at one moment. Immutable.
 *
 * @param places by their first keys; they do not overlap
 * @param losses how often keys that were in a place came to be in none
 */
record LockMap(SortedTree<Place> places, long losses) {
  /** Nothing is known. */
  static LockMap unknown(long losses) {
    SortedTree<Place> none = SortedTree.empty();
    return new LockMap(none.put(Bytes.EMPTY, new Place.Stretch(Bytes.EMPTY)), losses);
  }

  /** The place in which {@code key} lies, or null when it bears no lock. */
  SortedTree.@Nullable Node<Place> at(byte[] key) {
    SortedTree.Node<Place> place = places.atOrBefore(key);
    return place != null && place.value.reaches(place.key, key) ? place : null;
  }

  /** The first place with a key at or after {@code key}. */
  SortedTree.@Nullable Node<Place> atOrAfter(byte[] key) {
    SortedTree.Node<Place> place = at(key);
    return place != null ? place : places.atOrAfter(key);
  }

  /** The last place with a key before {@code key}, an empty one being behind all. */
  SortedTree.@Nullable Node<Place> before(byte[] key) {
    return key.length == 0 ? places.last() : places.before(key);
  }
}
