/**
 * The request handling that reads and write commands share. The transport opens a {@link
 * RequestScope} for each message. A {@link Dispatcher} gives each request its {@link
 * RequestContext} and decides where it runs. The request then reads through one {@link
 * RequestSnapshot}, and reserves memory from its {@link RequestMemory}.
 */
@NullMarked
package io.rutile.txn.request;

import org.jspecify.annotations.NullMarked;
