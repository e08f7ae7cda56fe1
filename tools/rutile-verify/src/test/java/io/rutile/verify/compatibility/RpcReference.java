package io.rutile.verify.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists every RPC and whether it is served. An RPC is served if a service class overrides its
 * method or a table of handlers names it. Notes, and RPCs that our protocol files lack, come from
 * {@code compatibility-notes.txt}.
 */
final class RpcReference {
  private static final Set<String> HANDLER_TABLES =
      Set.of("io.rutile.server.service.Commands", "io.rutile.importer.service.ImportSstService");
  private static final String PARTLY = "partly: ";

  /** The gRPC services of stores and PD, in the order in which the reference page lists them. */
  private static final Map<String, String> SERVICES = new LinkedHashMap<>();

  static {
    SERVICES.put("tikvpb.Tikv", "io.rutile.proto.tikvpb.TikvGrpc");
    SERVICES.put("tikvpb.VersionedKv", "io.rutile.proto.tikvpb.VersionedKvGrpc");
    SERVICES.put("backup.Backup", "io.rutile.proto.backup.BackupGrpc");
    SERVICES.put("cdcpb.ChangeData", "io.rutile.proto.cdcpb.ChangeDataGrpc");
    SERVICES.put("debugpb.Debug", "io.rutile.proto.debugpb.DebugGrpc");
    SERVICES.put("deadlock.Deadlock", "io.rutile.proto.deadlock.DeadlockGrpc");
    SERVICES.put("diagnosticspb.Diagnostics", "io.rutile.proto.diagnosticspb.DiagnosticsGrpc");
    SERVICES.put("import_sstpb.ImportSST", "io.rutile.proto.importsstpb.ImportSSTGrpc");
    SERVICES.put("logbackup.LogBackup", "io.rutile.proto.logbackuppb.LogBackupGrpc");
    SERVICES.put(
        "resource_usage_agent.ResourceMeteringPubSub",
        "io.rutile.proto.resourceusageagent.ResourceMeteringPubSubGrpc");
    SERVICES.put("pdpb.PD", "io.rutile.proto.pdpb.PDGrpc");
    SERVICES.put("keyspacepb.Keyspace", "io.rutile.proto.keyspacepb.KeyspaceGrpc");
    SERVICES.put("meta_storagepb.MetaStorage", "io.rutile.proto.metastoragepb.MetaStorageGrpc");
    SERVICES.put(
        "resource_manager.ResourceManager", "io.rutile.proto.resourcemanager.ResourceManagerGrpc");
    SERVICES.put("etcdserverpb.KV", "io.rutile.proto.etcdserverpb.KVGrpc");
    SERVICES.put("etcdserverpb.Watch", "io.rutile.proto.etcdserverpb.WatchGrpc");
    SERVICES.put("etcdserverpb.Lease", "io.rutile.proto.etcdserverpb.LeaseGrpc");
    SERVICES.put("etcdserverpb.Cluster", "io.rutile.proto.etcdserverpb.ClusterGrpc");
    SERVICES.put("etcdserverpb.Auth", "io.rutile.proto.etcdserverpb.AuthGrpc");
    SERVICES.put("etcdserverpb.Maintenance", "io.rutile.proto.etcdserverpb.MaintenanceGrpc");
  }

  private enum State {
    SERVED("Served"),
    PARTLY_SERVED("Partly served"),
    NOT_SERVED("Not served");

    final String label;

    State(String label) {
      this.label = label;
    }
  }

  private record Rpc(String name, State state, String note) {
    static Rpc of(String name, boolean served, String note) {
      State state =
          !served ? State.NOT_SERVED : note.startsWith(PARTLY) ? State.PARTLY_SERVED : State.SERVED;
      return new Rpc(name, state, note.replace(PARTLY, ""));
    }
  }

  private RpcReference() {}

  /**
   * Whether a service is served only by PD, or is the diagnostics service that every server has.
   */
  static boolean isPdOrDiagnosticsService(String service) {
    List<String> listed = List.copyOf(SERVICES.keySet());
    return listed.indexOf(service) >= listed.indexOf("pdpb.PD")
        || Set.of("pdmetapb.PdPeer", "diagnosticspb.Diagnostics").contains(service);
  }

  /** Lists the RPCs of each service. Those with the same state and note share an item. */
  static String lists() throws Exception {
    Map<String, String> notes = notes();
    Map<String, Set<String>> overridden = servedRpcs();
    StringBuilder lists = new StringBuilder();
    for (var service : SERVICES.entrySet()) {
      Set<String> methods = new TreeSet<>();
      ServiceDescriptor descriptor =
          (ServiceDescriptor)
              Class.forName(service.getValue()).getMethod("getServiceDescriptor").invoke(null);
      for (MethodDescriptor<?, ?> method : descriptor.getMethods()) {
        methods.add(method.getBareMethodName());
      }
      String prefix = service.getKey() + "/";
      notes.keySet().stream()
          .filter(key -> key.startsWith(prefix))
          .forEach(key -> methods.add(key.substring(prefix.length())));
      Set<String> served = overridden.getOrDefault(service.getKey(), Set.of());
      List<Rpc> rpcs =
          methods.stream()
              .map(name ->
                  Rpc.of(name, served.contains(name), notes.getOrDefault(prefix + name, "")))
              .sorted(Comparator.comparing(Rpc::state).thenComparing(Rpc::note))
              .toList();
      lists.append("\n## `").append(service.getKey()).append("`\n\n");
      for (List<Rpc> alike : Markdown.groups(rpcs, rpc -> List.of(rpc.state(), rpc.note()))) {
        Rpc first = alike.getFirst();
        lists.append(
            "- **%s**%s: %s\n"
                .formatted(
                    first.state().label,
                    first.note().isEmpty() ? "" : " (" + first.note() + ")",
                    alike.stream().map(Rpc::name).collect(Collectors.joining(", "))));
      }
    }
    return lists.toString();
  }

  /** Maps each service name to the RPCs that Rutile implements. */
  static Map<String, Set<String>> servedRpcs() throws Exception {
    Map<String, Set<String>> served = new TreeMap<>();
    for (JavaClass type :
        new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages(
                "io.rutile.server",
                "io.rutile.backup.service",
                "io.rutile.importer.service",
                "io.rutile.cdc.service",
                "io.rutile.pd",
                "io.rutile.meta",
                "io.rutile.rpc.diagnostics")) {
      Class<?> loaded = Class.forName(type.getName(), false, RpcReference.class.getClassLoader());
      if (HANDLER_TABLES.contains(type.getName())) {
        addReferencedRpcs(type, served);
      }
      if (!BindableService.class.isAssignableFrom(loaded)) {
        continue;
      }
      ServiceDescriptor descriptor =
          (ServiceDescriptor)
              generatedGrpcClass(loaded).getMethod("getServiceDescriptor").invoke(null);
      // A large service has one of our own classes between it and the generated base class.
      Set<String> methodNames = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
      for (Class<?> current = loaded;
          current != Object.class && current.getEnclosingClass() == null;
          current = current.getSuperclass()) {
        Arrays.stream(current.getDeclaredMethods()).map(Method::getName).forEach(methodNames::add);
      }
      for (MethodDescriptor<?, ?> method : descriptor.getMethods()) {
        if (methodNames.contains(method.getBareMethodName().replace("_", ""))) {
          served
              .computeIfAbsent(descriptor.getName(), name -> new TreeSet<>())
              .add(method.getBareMethodName());
        }
      }
    }
    assertThat(served).as("services found on the class path").isNotEmpty();
    return served;
  }

  /** Adds the RPCs whose method descriptors the class references. */
  private static void addReferencedRpcs(JavaClass commands, Map<String, Set<String>> served)
      throws Exception {
    for (JavaMethodCall call : commands.getMethodCallsFromSelf()) {
      if (call.getTarget().getRawReturnType().isEquivalentTo(MethodDescriptor.class)) {
        MethodDescriptor<?, ?> method =
            (MethodDescriptor<?, ?>)
                Class.forName(call.getTargetOwner().getName())
                    .getMethod(call.getName())
                    .invoke(null);
        served
            .computeIfAbsent(method.getServiceName(), name -> new TreeSet<>())
            .add(method.getBareMethodName());
      }
    }
  }

  /** The generated outer class that encloses the service's base class or interface. */
  private static Class<?> generatedGrpcClass(Class<?> service) {
    for (Class<?> type = service; type != null; type = type.getSuperclass()) {
      Optional<Class<?>> found =
          Stream.concat(Stream.of(type), Arrays.stream(type.getInterfaces()))
              .<Class<?>>map(Class::getEnclosingClass)
              .filter(outer -> outer != null && outer.getName().startsWith("io.rutile.proto."))
              .findFirst();
      if (found.isPresent()) {
        return found.get();
      }
    }
    throw new AssertionError(service + " implements no generated service");
  }

  private static Map<String, String> notes() throws IOException {
    Map<String, String> notes = new TreeMap<>();
    try (var in = RpcReference.class.getResourceAsStream("/compatibility-notes.txt")) {
      for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
        int colon = line.indexOf(": ");
        if (colon > 0 && !line.startsWith("#")) {
          notes.put(line.substring(0, colon), line.substring(colon + 2));
        }
      }
    }
    return notes;
  }
}
