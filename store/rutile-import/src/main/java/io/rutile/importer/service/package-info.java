/** The gRPC service {@code import_sstpb.ImportSST} and its metrics. */
@NullMarked
package io.rutile.importer.service;

import org.jspecify.annotations.NullMarked;
