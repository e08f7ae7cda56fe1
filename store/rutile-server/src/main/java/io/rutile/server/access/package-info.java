/** Access control on a store: applies PD's policy and confines tenants to their keys. */
@NullMarked
package io.rutile.server.access;

import org.jspecify.annotations.NullMarked;
