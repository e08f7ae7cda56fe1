/**
 * Tests of whole servers in this JVM, over real sockets and files, including bad certificates,
 * requests, disks and data directories.
 */
package io.rutile.verify.server;
