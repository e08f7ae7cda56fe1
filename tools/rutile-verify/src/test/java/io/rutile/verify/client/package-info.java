/** Tests of Rutile's Java client and of TiKV's unmodified one, against real servers. */
package io.rutile.verify.client;
