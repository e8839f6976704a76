# A small shop window: three replicas of a web server behind one port, a store that counts the
# visits, and a job that runs once.
name: demo

services:
  web:
    image: demo/web:1
    ports:
      - "8080:80"
    environment:
      STORE: store
    depends_on:
      - store
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1/health"]
      interval: 5s
      timeout: 3s
      retries: 3
    stop_grace_period: 1s
    deploy:
      replicas: 3
      resources:
        limits:
          memory: 64M
      update_config:
        parallelism: 1

  store:
    image: demo/redis:1
    volumes:
      - data:/data

  greet:
    image: demo/web:1
    entrypoint: ["/bin/sh", "-c"]
    command: ["printf 'SET greeting welcome\\r\\nQUIT\\r\\n' | nc store 6379 && echo greeting saved"]
    depends_on:
      - store
    deploy:
      mode: replicated-job
      restart_policy:
        condition: on-failure

volumes:
  data:
