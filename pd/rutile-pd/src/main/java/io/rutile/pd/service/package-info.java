/**
 * PD's gRPC services. Each method checks the request header, calls the leader's session and builds
 * the response. Handlers run on virtual threads and may block; work for the cluster loop is sent to
 * it as a command.
 */
@NullMarked
package io.rutile.pd.service;

import org.jspecify.annotations.NullMarked;
