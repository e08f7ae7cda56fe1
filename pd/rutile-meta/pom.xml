<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.rutile</groupId>
    <artifactId>rutile-parent</artifactId>
    <version>0.7.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>rutile-meta</artifactId>
  <name>Rutile: replicated metadata, etcd's protocol</name>

  <dependencies>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-base</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-raft</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-rpc</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rutile</groupId>
      <artifactId>rutile-base</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Shares the in-memory store with other modules' tests. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>test-jar</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
