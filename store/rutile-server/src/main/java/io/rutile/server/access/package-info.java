/** A store's part of access control: it follows PD's policy and confines tenants to their keys. */
@NullMarked
package io.rutile.server.access;

import org.jspecify.annotations.NullMarked;
