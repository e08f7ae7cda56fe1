/**
 * Checks the reference pages, released names, public APIs and data of old releases against this
 * build.
 */
package io.rutile.verify.compatibility;
