/**
 * PD's gRPC services. Most methods check the request header, call the leader's session and build
 * the response. Except for the TSO, handlers run on virtual threads and may block; work for the
 * cluster loop is sent to it as a command.
 */
@NullMarked
package io.rutile.pd.service;

import org.jspecify.annotations.NullMarked;
