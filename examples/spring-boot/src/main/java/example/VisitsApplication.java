package example;

import io.rutile.client.Rutile;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A web service that counts page visits. */
@SpringBootApplication
public class VisitsApplication {
  public static void main(String[] arguments) {
    SpringApplication.run(VisitsApplication.class, arguments);
  }

  /** One client serves the whole application. Spring closes it on shutdown. */
  @Bean
  Rutile rutile(@Value("${rutile.pd:127.0.0.1:2379}") String pdEndpoints) {
    return Rutile.connect(pdEndpoints);
  }
}
