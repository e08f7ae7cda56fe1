/** Traffic recorded from real TiKV stores. */
@org.jspecify.annotations.NullMarked
package io.rutile.store.tikv;
