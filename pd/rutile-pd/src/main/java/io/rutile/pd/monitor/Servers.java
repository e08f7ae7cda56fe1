package io.rutile.pd.monitor;

import io.rutile.pd.core.StoreInfo;
import io.rutile.proto.pdpb.Member;
import java.util.List;
import java.util.function.Supplier;

/**
 * The HTTP client and addresses with which the monitor reaches stores and other PD members. It uses
 * only the addresses that those servers registered.
 *
 * @param scheme the URL scheme of the stores' status ports, which use TLS if PD does
 * @param self the name of this member
 */
public record Servers(Fetcher fetcher, String scheme, String self, Supplier<List<Member>> members) {
  /** The base URL of a store's status port, or empty if it has none. */
  String statusUrl(StoreInfo store) {
    String address = store.meta().getStatusAddress();
    return address.isEmpty() ? "" : scheme + "://" + address;
  }
}
