package io.rutile.verify.server;

import com.google.common.reflect.ClassPath;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Lists every RPC of the generated services, and builds requests from their definitions. */
final class AllRpcs {
  private static final int MAX_NESTING = 2;

  private AllRpcs() {}

  /** Request types by {@code package.Service/Method}. */
  static Map<String, Descriptor> requestTypes() throws Exception {
    Map<String, Descriptor> types = new TreeMap<>();
    methods().forEach((name, method) -> types.put(name, method.getInputType()));
    return types;
  }

  /** Methods by {@code package.Service/Method}. */
  static Map<String, MethodDescriptor> methods() throws Exception {
    List<Class<?>> services =
        new ArrayList<>(List.of(HealthGrpc.class, ServerReflectionGrpc.class));
    ClassPath classPath = ClassPath.from(AllRpcs.class.getClassLoader());
    for (ClassPath.ClassInfo found : classPath.getTopLevelClassesRecursive("io.rutile.proto")) {
      if (found.getName().endsWith("Grpc") && !Message.class.isAssignableFrom(found.load())) {
        services.add(found.load());
      }
    }
    Map<String, MethodDescriptor> methods = new TreeMap<>();
    for (Class<?> generated : services) {
      var service = (ServiceDescriptor) generated.getMethod("getServiceDescriptor").invoke(null);
      var schema = (ProtoServiceDescriptorSupplier) service.getSchemaDescriptor();
      for (MethodDescriptor method : schema.getServiceDescriptor().getMethods()) {
        methods.put(service.getName() + "/" + method.getName(), method);
      }
    }
    return methods;
  }

  /**
   * A request with every bytes field set, except for those in its context.
   *
   * @param values supplies a value for each field path, such as {@code mutations.key}
   */
  static Message request(Descriptor type, Function<String, ByteString> values) {
    return request(type, "", 0, values);
  }

  private static Message request(
      Descriptor type, String path, int depth, Function<String, ByteString> values) {
    Message.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      Object value;
      if (field.getType() == FieldDescriptor.Type.BYTES) {
        value = values.apply(path + field.getName());
      } else if (field.getType() == FieldDescriptor.Type.MESSAGE
          && field.isRepeated()
          && depth < MAX_NESTING) {
        value = request(field.getMessageType(), path + field.getName() + ".", depth + 1, values);
      } else {
        continue;
      }
      message =
          field.isRepeated()
              ? message.addRepeatedField(field, value)
              : message.setField(field, value);
    }
    return message.build();
  }
}
