package io.rutile.verify.cluster;

import io.grpc.Channel;
import io.rutile.backup.coordinator.GrpcClusterClient.PdHttpApi;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.rpc.channel.ChannelOptions;
import java.util.function.LongFunction;

/**
 * The connections to a cluster of real servers.
 *
 * @param transport the options with which tools open their own channels
 * @param stores returns the channel to a store by its ID, and may block
 */
public record Endpoints(
    APIVersion api,
    PdClient pd,
    PdHttpApi http,
    ChannelOptions transport,
    LongFunction<Channel> stores) {}
