/**
 * The packages, started the way that TiUP, TiDB Operator, Compose and the Helm chart start them.
 */
package io.rutile.verify.deploy;
