/** What was recorded of real TiKV stores, read by Rutile. */
@org.jspecify.annotations.NullMarked
package io.rutile.store.tikv;
