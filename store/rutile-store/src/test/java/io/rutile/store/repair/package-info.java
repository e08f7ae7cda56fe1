@org.jspecify.annotations.NullMarked
package io.rutile.store.repair;
