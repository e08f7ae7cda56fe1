/** Crashes a simulated cluster at every write of each life-cycle operation. */
package io.rutile.verify.crash;
