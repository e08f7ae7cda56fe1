/** Tests of the packages, started as TiUP, TiDB Operator, Compose and the Helm chart start them. */
package io.rutile.verify.deploy;
