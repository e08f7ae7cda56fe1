/** Tests of real server processes: kills under load, restarts, scaling and large requests. */
package io.rutile.verify.process;
