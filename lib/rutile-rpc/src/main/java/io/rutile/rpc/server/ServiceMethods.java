package io.rutile.rpc.server;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Names and replaces the methods of a gRPC service. Stateless. */
public final class ServiceMethods {
  private static final String WORD_BOUNDARY = "(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])";

  private ServiceMethods() {}

  /** The method's name in TiKV's metrics and logs: {@code KvBatchGet} is {@code kv_batch_get}. */
  public static String metricName(MethodDescriptor<?, ?> method) {
    String bare = Objects.requireNonNull(method.getBareMethodName());
    return bare.replaceAll(WORD_BOUNDARY, "_").toLowerCase(Locale.ROOT);
  }

  /** Returns a copy of the service in which these methods replace those of the same names. */
  public static ServerServiceDefinition replace(
      ServerServiceDefinition service, ServerMethodDefinition<?, ?>... replacements) {
    Map<String, ServerMethodDefinition<?, ?>> methods = new LinkedHashMap<>();
    service.getMethods().forEach(method -> methods.put(nameOf(method), method));
    for (ServerMethodDefinition<?, ?> replacement : replacements) {
      if (methods.put(nameOf(replacement), replacement) == null) {
        throw new IllegalArgumentException("the service has no method " + nameOf(replacement));
      }
    }
    ServiceDescriptor old = service.getServiceDescriptor();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(old.getName()).setSchemaDescriptor(old.getSchemaDescriptor());
    methods.values().forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder replaced = ServerServiceDefinition.builder(descriptor.build());
    methods.values().forEach(replaced::addMethod);
    return replaced.build();
  }

  private static String nameOf(ServerMethodDefinition<?, ?> method) {
    return method.getMethodDescriptor().getFullMethodName();
  }
}
