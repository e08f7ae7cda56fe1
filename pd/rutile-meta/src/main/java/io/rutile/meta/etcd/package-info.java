/**
 * The subset of etcd's v3 gRPC API that TiDB and its tools use, served from PD's own replicated
 * store: keys, leases, watches and members. Revisions, ordering and error texts are etcd's.
 *
 * <p>Any member accepts calls, and forwards leader-only ones. Reads are linearizable through a read
 * barrier, unless the caller asks for serializable ones. Each member serves watches from its own
 * copy.
 */
@NullMarked
package io.rutile.meta.etcd;

import org.jspecify.annotations.NullMarked;
